// Every public call and option has a comment.
// Usage: node test/reference.mjs CHECKOUT

import assert from "node:assert/strict";
import { join, relative } from "node:path";
import process from "node:process";
import ts from "@typescript/typescript6"; // the last release with a stable compiler API

const checkout = process.argv[2];
const entries = ["index.ts", "testing.ts"].map((name) => join(checkout, "sdk/typescript/src", name));
const program = ts.createProgram(entries, { module: ts.ModuleKind.NodeNext, lib: ["lib.es5.d.ts"], types: [] });
const checker = program.getTypeChecker();
const checked = new Set();
const missing = [];

function isPublic(symbol) {
  const declaration = symbol.declarations?.[0];
  if (!declaration || declaration.getSourceFile().isDeclarationFile || /^[#_~]/.test(symbol.name)) return false;
  return !(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier);
}

/** Checks a call or one of its options. Returns false if it was checked before. */
function check(symbol, call) {
  const [declaration] = symbol.declarations;
  if (checked.has(declaration)) return false;
  checked.add(declaration);
  if (symbol.getDocumentationComment(checker).length > 0) return true;
  // An option whose type is written inline may be explained in the comment of the declaration around it.
  const around = ts.findAncestor(declaration.parent, (node) => node.jsDoc !== undefined);
  if (around?.jsDoc.some((comment) => comment.getText().includes("`" + symbol.name + "`"))) return true;
  const file = declaration.getSourceFile();
  const path = relative(checkout, file.fileName);
  missing.push(`${path}:${file.getLineAndCharacterOfPosition(declaration.getStart()).line + 1} ${call} ${symbol.name}`);
  return true;
}

/** The options of a parameter are its optional properties, at any depth. */
function checkOptions(type, call) {
  for (const member of type.isUnion() ? type.types : [type]) {
    for (const property of member.getProperties().filter(isPublic)) {
      if (property.flags & ts.SymbolFlags.Optional && check(property, call)) checkOptions(checker.getTypeOfSymbol(property), call);
    }
  }
}

function checkCall(symbol) {
  const type = checker.getTypeOfSymbol(symbol);
  for (const signature of [...type.getCallSignatures(), ...type.getConstructSignatures()]) {
    check(symbol, symbol.name);
    for (const parameter of signature.parameters) checkOptions(checker.getTypeOfSymbol(parameter), symbol.name);
  }
}

for (const entry of entries) {
  for (const exported of checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry)))) {
    const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    [symbol, ...checker.getDeclaredTypeOfSymbol(symbol).getProperties()].filter(isPublic).forEach(checkCall);
  }
}

assert.ok(checked.size > 200, `found only ${checked.size} calls and options`);
assert.ok(missing.length === 0, `these calls and options are not explained:\n${missing.join("\n")}`);
