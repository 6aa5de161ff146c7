// Finds the public calls and their options in the SDK's declarations, with the compiler.
import { fileURLToPath } from "node:url";
import * as edri from "edri";
import ts from "@typescript/typescript6"; // the last release with a stable compiler API

const files = ["index", "testing"].map((name) => fileURLToPath(new URL(`../dist/src/${name}.d.ts`, import.meta.url)));
const settings = { strict: true, types: [], target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.NodeNext };
const program = ts.createProgram(files, settings);
const checker = program.getTypeChecker();
const { TypeFlags: Flags } = ts;

export const echo = edri.step("echo", (value) => value);
export const neighbour = edri.workflow("neighbour", 1, (ctx) => ctx.run(echo, "done"));

/** Values of the types that a program gets from somewhere, and does not write member by member. */
const opaque = {
  AbortSignal: new AbortController().signal,
  Client: undefined,
  Date: new Date("2030-01-01"),
  Defined: edri.eventType("t"),
  Delivery: { event: { attributes: {} } },
  ErrorClass: RangeError,
  EventType: edri.eventType("t"),
  Queue: edri.queue("q"),
  RequestType: edri.requestType("t"),
  Schema: { "~standard": { validate: (value) => ({ value }) } },
  Step: echo,
  Subscriber: edri.handler("h"),
  TunnelType: edri.tunnelType("t"),
  Upload: { sha256: "0" },
  Workflow: neighbour,
};

const nothing = async (...args) => void args; // withTimeout refuses a function without parameters
const nameOf = (type) => (type.aliasSymbol ?? type.symbol)?.name;
const choices = (type) => (type.isUnion() ? type.types : [type]);
const itemOf = (type) => checker.isArrayType(type) && checker.getTypeArguments(type)[0];
const isFunction = (type) => type.getCallSignatures().length > 0 && !(nameOf(type) in opaque);
const isData = (type) => nameOf(type) === "BlobData" || choices(type).some((t) => t.flags & (Flags.Any | Flags.Unknown | Flags.TypeParameter));
const hasMembers = (type) => type.flags & (Flags.Object | Flags.Intersection) && !(nameOf(type) in opaque) && !isFunction(type);

/** Reports whether a simple value, or a list of such values, has a type. */
export function fits(value, type) {
  return choices(checker.getBaseConstraintOfType(type) ?? type).some((choice) => {
    if (Array.isArray(value)) return itemOf(choice) && value.every((item) => fits(item, itemOf(choice)));
    if (value instanceof Date) return nameOf(choice) === "Date";
    if (typeof value === "function") return isFunction(choice);
    if (typeof value === "string") return checker.isTypeAssignableTo(checker.getStringLiteralType(value), choice);
    if (value === undefined || value === null) return choice.flags & Flags.Undefined;
    const flag = { number: Flags.Number, bigint: Flags.BigInt, boolean: Flags.BooleanLike }[typeof value];
    return !Number.isNaN(value) && choice.flags & flag;
  });
}

/** Returns a value of a type, without optional parts. */
function sample(whole) {
  const [type] = choices(whole);
  if (type.flags & Flags.Undefined) return undefined;
  if (nameOf(whole) === "BlobData") return new Uint8Array();
  if (nameOf(type) in opaque) return opaque[nameOf(type)];
  if (type.isLiteral()) return type.value;
  if (type.flags & Flags.String) return "neighbour";
  if (isFunction(type)) return nothing;
  if (itemOf(type)) return [];
  if (!hasMembers(type)) return 1;
  const members = type.getProperties().map((member) => [member.name, sample(checker.getTypeOfSymbol(member))]);
  return Object.fromEntries(members.filter(([, value]) => value !== undefined));
}

/** Yields a value's place and all places inside it. put returns the call's arguments with a value in that place. */
function* places(path, types, put, outer = []) {
  if (isData(types[0])) return;
  yield { path, types, put };
  for (const type of choices(types[0])) {
    if (!hasMembers(type) || outer.includes(type)) continue;
    const inside = (name, inner, wrap) => places(path + name, [inner], (value) => put(wrap(value)), [...outer, type]);
    if (itemOf(type)) yield* inside("[]", itemOf(type), (value) => [value]);
    else if (type.getStringIndexType()) yield* inside(".region", type.getStringIndexType(), (region) => ({ region }));
    else {
      const others = sample(type);
      for (const member of type.getProperties()) {
        const { name } = member;
        if (name === "op" || name.startsWith("~")) continue;
        yield* inside(`${others.op ? `(${others.op})` : ""}.${name}`, checker.getTypeOfSymbol(member), (value) => ({ ...others, [name]: value }));
      }
    }
  }
}

function parametersOf(signature) {
  return signature.parameters.flatMap((parameter) => {
    const type = checker.getTypeOfSymbol(parameter);
    if (nameOf(type) === "Arguments") return [checker.getUnknownType(), checker.getNullableType(type.aliasTypeArguments[1], Flags.Undefined)];
    return parameter.valueDeclaration.dotDotDotToken ? itemOf(type) : type;
  });
}

/** It takes the overload with the most parameters. A value that another overload takes is not wrong. */
function* optionsOf(owner, call, signatures) {
  const overloads = signatures.map(parametersOf).sort((a, b) => a.length - b.length).reverse();
  const args = overloads[0]?.map(sample) ?? [];
  for (const i of args.keys()) {
    const types = overloads.map((parameters) => parameters[i]).filter(Boolean);
    for (const place of places(`${owner}.${call}#${i}`, types, (value) => args.with(i, value))) yield { owner, call, ...place };
  }
}

/** Yields each option of the exported functions and constructors, and of the methods of exported types. */
export function* allOptions() {
  for (const exported of files.flatMap((file) => checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file))))) {
    const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
    const type = checker.getTypeOfSymbol(symbol);
    yield* optionsOf("edri", symbol.name, [...type.getCallSignatures(), ...type.getConstructSignatures()]);
    for (const member of symbol.members?.values() ?? []) {
      if (member.flags & ts.SymbolFlags.Method) yield* optionsOf(symbol.name, member.name, checker.getTypeOfSymbol(member).getCallSignatures());
    }
  }
}
