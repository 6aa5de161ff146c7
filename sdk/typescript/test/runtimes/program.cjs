// A program that every runtime must be able to run. It takes the package as its caller has loaded it, and needs EDRI_URL.
function expect(got, want) {
  if (JSON.stringify(got) !== JSON.stringify(want)) throw new Error(`got ${JSON.stringify(got)}, want ${JSON.stringify(want)}`);
}

exports.useClient = async ({ Client, EdriError }) => {
  const client = new Client();
  const name = "c" + crypto.randomUUID();
  const events = client.follow({ stream: name, start: 1 });
  await client.append(name, { type: name, data: { n: 1 } });
  expect((await events.next()).value.data, { n: 1 });
  await events.return();
  await client.put(name, Buffer.from("ab"));
  expect([...(await client.get(name)).value], [97, 98]);
  expect(await client.append(name, { type: name }, { expected: 7 }).catch((error) => error instanceof EdriError), true);
  await client.close();
  console.log("the client works");
};

exports.useWorker = async ({ Client, Failure, handler, step, tunnelType, work, workflow }) => {
  const name = "w" + crypto.randomUUID();
  const fail = step("fail", () => Promise.reject(new Failure("down", "down", { final: true })));
  const echo = step("echo", (value) => value);
  const job = workflow(name, 1, async (ctx) => {
    const failing = ctx.run(fail);
    await ctx.run(fail).catch(() => {});
    await ctx.run(echo, crypto.randomUUID()); // the first step has failed, and nothing awaits it yet
    return [await failing.catch((error) => error.type), Date.now() - ctx.now()];
  });
  const buggy = workflow(name + "-bug", 1, { crashFails: true }, async (ctx) => {
    void Promise.reject(new Error("a slip"));
    await ctx.run(echo, 1);
  });
  const awaited = workflow(name + "-awaited", 1, async (ctx) => ctx.run(echo, await ctx.run(fail).catch((error) => error.type)));
  const Chat = tunnelType(name);
  const greeter = handler(name).serve(Chat, (tunnel) => tunnel.send("hello"));
  const client = new Client({ warn() {} });
  const stop = new AbortController();
  const workflows = process.argv.includes("handlers") ? [] : [awaited, job, buggy];
  let working;
  try {
    await new Promise((onReady, reject) => {
      working = work({ workflows, steps: [fail, echo], handlers: [greeter], client, signal: stop.signal, onReady });
      working.catch(reject);
    });
    if (workflows.length > 0) {
      expect(await client.wait(await client.start(awaited)), "down");
      expect(await client.wait(await client.start(job)), ["down", 0]);
      expect(await client.wait(await client.start(buggy)).catch((error) => error.message.includes("a slip")), true);
    }
    const messages = [];
    for await (const message of await client.openTunnel(Chat())) messages.push(message);
    expect(messages, ["hello"]);
  } finally {
    stop.abort();
    await working.finally(() => client.close());
  }
  console.log("the worker works");
};
