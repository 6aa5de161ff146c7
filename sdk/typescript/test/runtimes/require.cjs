/* eslint-disable @typescript-eslint/no-require-imports -- require is under test */
const edri = require("edri");
const program = require("./program.cjs");

void program.useClient(edri).then(() => program.useWorker(edri));
