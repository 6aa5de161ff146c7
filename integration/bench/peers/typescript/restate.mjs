// Serves a workflow of some steps to Restate. The arguments are a port, and the command of Restate's server.
import { spawn } from "node:child_process";
import { createServer } from "node:http2";
import { createEndpointHandler, workflow } from "@restatedev/restate-sdk";

const [port, server, ...serverArgs] = process.argv.slice(2);

const steps = workflow({
  name: "steps",
  handlers: {
    async run(ctx, count) {
      let n = 0;
      for (let i = 0; i < count; i++) n = await ctx.run("add", () => n + 1);
      return n;
    },
  },
});

createServer(createEndpointHandler({ services: [steps] })).listen(Number(port), "127.0.0.1");
spawn(server, serverArgs, { stdio: "inherit" }).on("exit", () => process.exit(1));
