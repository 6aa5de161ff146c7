// The options of a client, which a worker takes too.

export interface ClientOptions {
  /** The oldest release of edri that the program needs, such as "0.7". An older SDK refuses it. It selects no behavior. */
  defaults?: string;
  /** The codes of the warnings that are not logged. This does not turn off an error. */
  silence?: readonly string[];
  /** The nodes' URLs. Default: EDRI_URL, else 127.0.0.1:7420. */
  servers?: string | readonly string[];
  /** The URLs of `edri workflow host`, for a worker. Default: EDRI_HOST_URL, else the nodes. */
  hosts?: string | readonly string[];
  /** A folder that `edri certs` made, or the certificates themselves. Default: EDRI_TLS. */
  tls?: string | Certificates;
  /** A token, or a function that returns it. Default: EDRI_TOKEN, else the file EDRI_TOKEN_FILE. null: none. */
  token?: string | (() => string | Promise<string>) | null;
  /** The source of events that have none. Default: "/typescript". */
  source?: string;
  /** How long a call is retried. Default: 30,000. */
  timeoutMs?: number;
  /** Reports failed and late handlers, long retries and the node's warnings. Default: console.warn. */
  warn?: (message: string, error: unknown) => void;
}

/** Certificates and key in PEM. */
export interface Certificates {
  /** The certificate of the authority that signed the nodes' certificates. */
  ca?: string;
  /** The client's certificate. */
  cert?: string;
  /** The client's private key. */
  key?: string;
}
