// Converts the compiled package to CommonJS, for loaders that cannot require an ES module, such as Jest.
// npm run build calls it. All other loaders get the ES modules, so that import and require share their classes.
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import ts from "@typescript/typescript6"; // the last release with a stable compiler API

const from = new URL("dist/src/", import.meta.url);
const to = new URL("commonjs/", from);
const compilerOptions = { module: "commonjs", target: "es2022", esModuleInterop: true };
const ownURL = 'require("node:url").pathToFileURL(__filename).href';

function convert(folder) {
  mkdirSync(new URL(folder, to), { recursive: true });
  for (const entry of readdirSync(new URL(folder, from), { withFileTypes: true })) {
    const name = folder + entry.name;
    if (entry.isDirectory() && entry.name !== "commonjs") convert(name + "/");
    if (name.endsWith(".d.ts")) copyFileSync(new URL(name, from), new URL(name, to));
    if (!name.endsWith(".js")) continue;
    const source = readFileSync(new URL(name, from), "utf8").replaceAll("import.meta.url", ownURL);
    writeFileSync(new URL(name, to), ts.transpileModule(source, { compilerOptions }).outputText);
  }
}

convert("./");
writeFileSync(new URL("package.json", to), '{ "type": "commonjs" }\n');
