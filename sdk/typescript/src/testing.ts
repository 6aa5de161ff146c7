// Tests of workflows and handlers on virtual time. The cluster is a real node that `edri workflow test-server` starts.

import { spawn } from "node:child_process";
import { createRequire } from "node:module";
import { arch, env, platform } from "node:process";
import type { Arrived } from "./values/decoded-types.js";
import { Client } from "./client.js";
import { testClusters } from "./operations/delayed.js";
import { type Duration, milliseconds } from "./values/duration.js";
import { EdriError } from "./errors.js";
import { ownURL } from "./location.js";
import * as rules from "./checks/options.js";
import { workerRules, type WorkOptions } from "./worker/options.js";
import { checked, only, shape } from "./checks/rules.js";
import type { Run } from "./types.js";
import type { Message } from "./wire.js";
import { work } from "./worker/work.js";

export interface TestOptions
  extends Pick<WorkOptions, "workflows" | "steps" | "handlers" | "concurrency" | "warn" | "around" | "inherit">,
    Pick<WorkOptions, "defaults" | "silence" | "queues"> {
  /** The program edri. Default: EDRI_BINARY, else the package edri-bin-PLATFORM-ARCH, else edri on the PATH. */
  binary?: string;
}

/** The clock jumps only in result and advance, and only while no code runs. Each run is replayed after every turn. */
export interface TestCluster {
  readonly url: string;
  readonly client: Client;
  /** Lets time pass until a run has ended. Throws EdriError if it is paused, or waits for something that does not come. */
  result<T = unknown>(run: Run<T> | string): Promise<Arrived<T>>;
  /** Lets time pass, waits until all work rests, and returns the cluster's time. */
  advance(time?: Duration): Promise<Date>;
  /** Stops the worker and the cluster. Throws the worker's error, if it had one. */
  close(): Promise<void>;
}

/** Starts a cluster and a worker for one test. */
export async function testCluster(options: TestOptions): Promise<TestCluster> {
  const judge = rules.judgeOf(options);
  options = checked(shape({ ...workerRules, binary: rules.text }), options, "options of testCluster", judge);
  const { url, end } = await startServer(options.binary ?? (env.EDRI_BINARY || findBinary()));
  const client = new Client({ servers: url, hosts: url, token: null, tls: {}, warn: options.warn });
  const stop = new AbortController();
  let working: Promise<void> = Promise.resolve();
  testClusters.add(url);
  const close = async () => {
    testClusters.delete(url);
    stop.abort();
    await working.finally(() => client.close().finally(end));
  };
  try {
    await new Promise<void>((onReady, reject) => {
      working = work({ ...only(workerRules, options), client, grace: 100, signal: stop.signal, onReady });
      working.catch(reject);
    });
  } catch (error) {
    await close();
    throw error;
  }
  const pass = async (request: Message): Promise<Date> => {
    const response = await fetch(url + "/v1/test/time", {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(request),
    });
    const { now, code, message } = await response.json();
    if (!response.ok) throw new EdriError(code, message);
    return new Date(now);
  };
  return {
    url,
    client,
    close,
    advance: (time) => pass({ ms: milliseconds(checked(rules.duration, time, "time of advance", judge)) }),
    async result<T>(run: Run<T> | string) {
      run = checked(rules.run, run, "run of result", judge);
      await pass({ run: typeof run === "string" ? run : run.id });
      return client.wait(run);
    },
  };
}

/** The server ends when its input closes, so it never outlives a test that is killed. */
function startServer(binary: string): Promise<{ url: string; end(): Promise<void> }> {
  const server = spawn(binary, ["workflow", "test-server"], { stdio: ["pipe", "pipe", "inherit"] });
  const ended = new Promise<void>((resolve) => server.on("close", resolve));
  return new Promise((resolve, reject) => {
    const fail = (why: string) =>
      reject(new Error(`start ${binary} workflow test-server: ${why}; install edri, or set EDRI_BINARY`));
    server.on("error", (error) => fail(error.message));
    void ended.then(() => fail("it has ended"));
    let line = "";
    server.stdout.on("data", (bytes) => {
      line += String(bytes);
      if (!line.endsWith("\n")) return;
      const end = () => {
        server.stdin.end();
        return ended;
      };
      resolve({ url: JSON.parse(line).url, end });
    });
  });
}

/** Only npm's own scripts have node_modules/.bin on the PATH, so the package is looked up by its name. */
function findBinary(): string {
  try {
    return createRequire(ownURL).resolve(`edri-bin-${platform}-${arch}/bin/edri`);
  } catch {
    return "edri";
  }
}
