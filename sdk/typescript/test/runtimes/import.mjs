import * as edri from "edri";
import program from "./program.cjs";

// Without a top-level await, as beside a web server.
program
  .useClient(edri)
  .then(() => program.useWorker(edri))
  .catch((error) => {
    console.error(error.message);
    process.exitCode = 1;
  });
