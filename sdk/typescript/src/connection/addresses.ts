// Finds a client's nodes and credentials in its options and in the environment.

import { env } from "node:process";
import type { ClientOptions } from "../types/client-options.js";
import { tokenFile } from "./credentials.js";
import { Server } from "../server.js";

interface Connection {
  nodes: Server[];
  hosts: Server[];
}

export function connectionOf(options: ClientOptions): Connection {
  const servers = options.servers?.length ? options.servers : env.EDRI_URL || "127.0.0.1:7420";
  const tls = options.tls || env.EDRI_TLS || undefined;
  const file = env.EDRI_TOKEN_FILE;
  // Under `edri workflow check`, a program must not reach its real cluster.
  const checkUrl = env.EDRI_WORKFLOW_CHECK_URL;
  const anonymous = checkUrl || options.token === null;
  const token = anonymous ? undefined : options.token || env.EDRI_TOKEN || (file && tokenFile(file));
  const connect = (urls: string | readonly string[]) => {
    if (checkUrl) return [new Server(checkUrl, undefined, undefined)];
    return (typeof urls === "string" ? urls.split(",") : urls).map((url) => new Server(url.trim(), tls, token));
  };
  const nodes = connect(servers);
  const hosts = options.hosts?.length ? options.hosts : env.EDRI_HOST_URL;
  return { nodes, hosts: hosts ? connect(hosts) : nodes };
}
