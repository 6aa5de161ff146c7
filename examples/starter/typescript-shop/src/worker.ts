// Runs the workflow and the handler until SIGTERM or Ctrl-C. Start as many copies as you need.
import { work } from "edri";
import { app } from "./app.js";

await work(app);
