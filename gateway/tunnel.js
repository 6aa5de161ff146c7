// edri.tunnel() speaks the subprotocols edri.tunnel.1 and 2. It reconnects by itself, and neither loses nor repeats
// a message.

/**
 * @typedef {object} Problem A problem as in RFC 9457.
 * @property {string} title
 * @property {number} status
 * @property {string} [detail]
 *
 * @typedef {object} TunnelOptions
 * @property {string} [key] Names the tunnel. The default is random.
 * @property {boolean} [remember] Keeps the key in this tab. After a reload, a kept tunnel sends all its output again.
 * @property {(message: unknown) => void} [onmessage] Gets a JSON value, a string or a Uint8Array.
 * @property {(file: {name?: string, type?: string, size?: number}) => void} [onfile] Gets the description of a file.
 * @property {(count: number) => void} [onrestart] Must discard the last messages, because the answer starts again.
 * @property {(connected: boolean) => void} [onconnection] Is called when the connection comes or goes.
 * @property {() => void} [onend] Is called when the handler will send no more.
 * @property {(problem?: Problem) => void} [onclose] Is called once, when the tunnel has ended.
 *
 * @typedef {object} Tunnel
 * @property {(message: unknown) => void} send Sends a JSON value, a string, an ArrayBuffer or a view of one.
 * @property {() => void} end Tells the handler that no more messages come.
 * @property {() => void} close Leaves the tunnel, without a call of onclose. The handler of a kept tunnel finishes the messages.
 * @property {() => void} abort Ends the tunnel at once, without a call of onclose.
 */

(() => {
  const MAX_UNCONFIRMED = 16;
  const MAX_BYTES = 1 << 20;

  /** @type {() => string} */
  const newKey = () => Array.from(crypto.getRandomValues(new Uint32Array(4)), (n) => n.toString(36).padStart(7, "0")).join("");

  /** @type {(message: unknown) => string} Returns the member that carries a message. */
  const encode = (message) => {
    if (message instanceof Blob) throw new TypeError("a message cannot be a Blob or a File: send await blob.arrayBuffer()");
    const isView = ArrayBuffer.isView(message);
    if (isView || message instanceof ArrayBuffer) {
      const bytes = isView ? new Uint8Array(message.buffer, message.byteOffset, message.byteLength) : new Uint8Array(message);
      if (bytes.length > MAX_BYTES) throw new RangeError("a message may have at most 1 MiB");
      return `"dataBase64":"${btoa(Array.from(bytes, (b) => String.fromCharCode(b)).join(""))}"`;
    }
    const json = JSON.stringify(message) ?? "null";
    if (new Blob([json]).size > MAX_BYTES) throw new RangeError("a message may have at most 1 MiB");
    return `"${typeof message === "string" ? "text" : "data"}":${json}`;
  };

  /** @type {(path: string | URL, options?: TunnelOptions) => Tunnel} */
  const tunnel = (path, options = {}) => {
    const url = new URL(path, globalThis.location?.href);
    url.hash = "";
    const slot = `edri.tunnel ${url}`;
    const key = options.key ?? (options.remember && sessionStorage.getItem(slot) || newKey());
    if (options.remember) sessionStorage.setItem(slot, key);
    url.searchParams.set("Idempotency-Key", key);

    /** @type {string[]} The messages that the gateway has not confirmed. The first has the number confirmed + 1. */
    const queue = [];
    /** @type {number | undefined} */
    let confirmed;
    /** @type {WebSocket | undefined} */
    let socket;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    let sent = -1; // of the queue, on this connection; -1 until the gateway has said where to go on
    let last = 0; // the number of the last message received
    let failures = 0;
    let confirming = false, inputEnded = false, outputEnded = false, done = false;
    let leaving = false; // close() waits until the gateway has all messages
    let aborted = false;

    /** @type {(problem?: Problem) => void} */
    const finish = (problem) => {
      if (done) return;
      stop();
      if (!leaving) options.onclose?.(problem);
    };

    /** @type {() => void} */
    const sayGoodbye = () => {
      stop();
      if (socket?.readyState !== WebSocket.OPEN) return;
      if (aborted) socket.send('{"abort":true}');
      socket.close(1000);
    };

    /** @type {() => void} */
    const stop = () => {
      done = true;
      clearTimeout(timer);
      if (options.remember) sessionStorage.removeItem(slot);
    };

    /** @type {() => void} */
    const flush = () => {
      for (; sent >= 0 && sent < Math.min(queue.length, MAX_UNCONFIRMED); sent++) {
        socket?.send(`{"n":${(confirmed ?? 0) + sent + 1},${queue[sent]}}`);
      }
      if (leaving && sent === queue.length) sayGoodbye();
    };

    /** @type {(have: number) => void} */
    const takeConfirmation = (have) => {
      const safe = queue.splice(0, have - (confirmed ?? have)).length;
      const first = sent < 0;
      confirmed = Math.max(have, confirmed ?? 0);
      sent = Math.max(sent - safe, 0);
      failures = 0;
      flush();
      if (first && !leaving) options.onconnection?.(true);
    };

    /** @type {() => void} Confirms all messages of one burst together. */
    const confirm = () => {
      if (confirming) return;
      confirming = true;
      setTimeout(() => {
        confirming = false;
        if (socket?.readyState === WebSocket.OPEN) socket.send(`{"have":${last}}`);
      });
    };

    /** @type {(event: MessageEvent<string>) => void} */
    const receive = (event) => {
      const m = JSON.parse(event.data);
      if (done) return;
      if ("have" in m) return takeConfirmation(m.have);
      if ("problem" in m) return finish(m.problem);
      if (leaving) return;
      if (m.end && !outputEnded) {
        outputEnded = true;
        options.onend?.();
      }
      if (!(m.n > last)) return;
      last = m.n;
      confirm();
      if ("restart" in m) return options.onrestart?.(m.restart.count);
      if ("file" in m) return options.onfile?.(m.file);
      options.onmessage?.("dataBase64" in m ? Uint8Array.from(atob(m.dataBase64), (c) => c.charCodeAt(0)) : m.text ?? m.data);
    };

    /** @type {() => Promise<void>} A browser hides why an upgrade has failed. A HEAD tells, and opens no tunnel. */
    const findRefusal = async () => {
      const answer = await fetch(url, {method: "HEAD", redirect: "manual", credentials: "include"}).catch(() => undefined);
      const status = answer?.type === "opaqueredirect" ? 401 : answer?.status ?? 0; // the guard sends the user to a login
      if (status >= 400 && status < 500 && status !== 408 && status !== 429) finish({title: "refused", status});
    };

    /** @type {() => void} */
    const connect = () => {
      if (confirmed !== undefined || last > 0) url.searchParams.set("last", String(last));
      let opened = false;
      socket = new WebSocket(url.href.replace(/^http/, "ws"), options.onrestart ? "edri.tunnel.2" : "edri.tunnel.1");
      socket.onopen = () => {
        opened = true;
        if (done) sayGoodbye();
      };
      socket.onmessage = receive;
      socket.onclose = (event) => {
        const wasConnected = sent >= 0;
        sent = -1;
        if (event.code === 1000) finish();
        if (done) return;
        timer = setTimeout(connect, (0.5 + Math.random() / 2) * Math.min(200 * 2 ** failures++, 5000));
        if (!opened) findRefusal();
        if (wasConnected && !leaving) options.onconnection?.(false);
      };
    };

    /** @type {(member: string) => void} */
    const enqueue = (member) => {
      if (done || leaving || inputEnded) throw new Error("the tunnel takes no more messages");
      queue.push(member);
      flush();
    };

    connect();
    return {
      send: (message) => enqueue(encode(message)),
      end: () => {
        if (!done && !leaving && !inputEnded) enqueue('"end":true');
        inputEnded = true;
      },
      close: () => {
        leaving = true;
        if (!done && queue.length > 0) flush();
        else sayGoodbye();
      },
      abort: () => {
        aborted = true;
        sayGoodbye();
      },
    };
  };

  Object.assign(globalThis, {edri: {...Reflect.get(globalThis, "edri"), tunnel}});
})();
