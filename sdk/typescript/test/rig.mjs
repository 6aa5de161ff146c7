// A test cluster to which a test adds its own clients and workers. It needs the compiled SDK, and the program edri.
import { once } from "node:events";
import http from "node:http";
import net from "node:net";
import { json } from "node:stream/consumers";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, work, workflow } from "edri";
import { testCluster } from "edri/testing";

export const idle = workflow("idle", 1, (ctx) => ctx.receive("go"));
export const cluster = await testCluster({ workflows: [idle] });
after(() => cluster.close());

export const unique = () => "t" + crypto.randomUUID();

export function connect(t, options) {
  const client = new Client({ servers: cluster.url, warn() {}, ...options });
  t.after(() => client.close());
  return client;
}

/** Defines a test that has a client and a unique name. */
export function withClient(title, body) {
  test(title, (t) => body({ t, client: connect(t), name: unique() }));
}

/** Waits until a new worker is ready, and returns the function that stops it. */
export function startWorker(t, options) {
  const controller = new AbortController();
  return new Promise((resolve, reject) => {
    const stop = () => {
      controller.abort();
      return working;
    };
    const lifetime = { grace: 100, signal: controller.signal, onReady: () => resolve(stop) };
    const working = work({ servers: cluster.url, warn() {}, ...lifetime, ...options }).catch(reject);
    t.after(stop);
  });
}

export async function until(condition) {
  for (const deadline = Date.now() + 60_000; !(await condition()); await sleep(20)) {
    if (Date.now() > deadline) throw new Error(`this never held: ${condition}`);
  }
}

/**
 * Starts a proxy to `target` that notes the requests. It shows the node with `version`, and passes its host's messages
 * through `edit`. With `refusesHosts`, it takes no WebSocket, either "for now" or at all.
 */
export async function startProxy(t, settings) {
  const proxy = { target: cluster.url, ...settings, paths: [], sockets: [] };
  const server = http.createServer((request, response) => {
    const { method, headers, url } = request;
    proxy.paths.push(url);
    const passed = http.request(proxy.target + url, { method, headers }, async (answer) => {
      if (url.endsWith("/Status") && "version" in proxy) response.end(JSON.stringify({ ...(await json(answer)), version: proxy.version }));
      else answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    });
    request.pipe(passed).on("error", () => response.destroy());
  });
  server.on("upgrade", ({ url, headers }, socket) => {
    if (proxy.refusesHosts === "for now") return void socket.destroy();
    if (proxy.refusesHosts) return void socket.end("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n");
    const host = net.connect(new URL(proxy.target).port, "127.0.0.1").setEncoding("latin1");
    host.write([`GET ${url} HTTP/1.1`, ...Object.entries(headers).map((pair) => pair.join(": ")), "", ""].join("\r\n"));
    host.on("data", (text) => socket.write(proxy.edit?.(text) ?? text, "latin1"));
    socket.pipe(host);
    for (const end of [socket, host]) end.on("error", () => {}).on("close", () => [socket, host].forEach((each) => each.destroy()));
    proxy.sockets.push(socket);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => void server.unref());
  return Object.assign(proxy, { url: `http://127.0.0.1:${server.address().port}` });
}
