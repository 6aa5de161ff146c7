// The digest of a step's call. It must equal ids.CallDigest in Go, because effect ids derive from it.
//
// The strings here are binary: each character is one byte. That is much faster than many small buffers.

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";

const maxDepth = 1000;
const noCluster = "\0".repeat(16);
/** The host writes these characters as escapes of six bytes. */
const escapedByHost = ["<", ">", "&", "\u2028", "\u2029"];

class Unreadable extends Error {}

/** Returns the size of compact JSON as the host measures it. */
export function sizeOf(json: string): number {
  let bytes = Buffer.byteLength(json);
  for (const character of escapedByHost) {
    const extra = 6 - Buffer.byteLength(character);
    for (let at = json.indexOf(character); at >= 0; at = json.indexOf(character, at + 1)) bytes += extra;
  }
  return bytes;
}

/** Returns the digest of a step with this input. The JSON must be valid and compact. */
export function digestOf(step: string, json: string): { hash: string; sum: number } {
  const input = canonical(json);
  const call = sized("digest") + noCluster + sized("step") + sized(binary(step)) + sized(input);
  return { hash: sha256(call, "hex").slice(0, 32), sum: Math.max(1, parseInt(sha256(input, "hex").slice(0, 8), 16)) };
}

function canonical(json: string): string {
  try {
    return new Reader(binary(json)).value(0);
  } catch (error) {
    if (!(error instanceof Unreadable)) throw error;
  }
  for (const character of escapedByHost) {
    json = json.replaceAll(character, "\\u" + character.charCodeAt(0).toString(16).padStart(4, "0"));
  }
  return "?" + binary(json);
}

/** Each method reads a piece of JSON, and returns its canonical form. */
class Reader {
  #at = 0;

  constructor(private readonly json: string) {}

  value(depth: number): string {
    if (depth > maxDepth) throw new Unreadable();
    if (this.json[this.#at] === '"') return this.#string();
    if (this.#take("{")) return this.#object(depth);
    if (!this.#take("[")) return this.#word();
    const items: string[] = [];
    while (!this.#take("]")) {
      items.push(this.value(depth + 1));
      this.#take(",");
    }
    return `[${items.join("")}]`;
  }

  #object(depth: number): string {
    const members: { name: string; value: string }[] = [];
    while (!this.#take("}")) {
      const name = this.#string();
      this.#take(":");
      members.push({ name, value: this.value(depth + 1) });
      this.#take(",");
    }
    members.sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
    return "{" + sha256(members.map(({ name, value }) => name + value).join(""), "latin1");
  }

  #string(): string {
    const { json } = this;
    let end = json.indexOf('"', this.#at + 1);
    while (isEscaped(json, end)) end = json.indexOf('"', end + 1);
    const quoted = json.slice(this.#at, end + 1);
    this.#at = end + 1;
    if (!quoted.includes("\\")) return '"' + sized(quoted.slice(1, -1));
    const text: string = JSON.parse(Buffer.from(quoted, "latin1").toString("utf8"));
    if (/\p{Surrogate}/u.test(text)) throw new Unreadable();
    return '"' + sized(binary(text));
  }

  /** Reads a number, true, false or null. */
  #word(): string {
    const begin = this.#at;
    while (this.#at < this.json.length && !",]}".includes(this.json[this.#at])) this.#at++;
    const word = this.json.slice(begin, this.#at);
    return "#" + sized(/\.\d*0$/.test(word) ? word.replace(/\.?0+$/, "") : word);
  }

  #take(character: string): boolean {
    const found = this.json[this.#at] === character;
    if (found) this.#at++;
    return found;
  }
}

function isEscaped(json: string, at: number): boolean {
  let backslashes = 0;
  while (json[at - backslashes - 1] === "\\") backslashes++;
  return backslashes % 2 === 1;
}

function binary(text: string): string {
  if (Buffer.byteLength(text) === text.length) return text; // ASCII
  return Buffer.from(text, "utf8").toString("latin1");
}

/** Puts the length in front, as a varint. */
function sized(bytes: string): string {
  let prefix = "";
  let length = bytes.length;
  for (; length >= 0x80; length >>>= 7) prefix += String.fromCharCode((length & 0x7f) | 0x80);
  return prefix + String.fromCharCode(length) + bytes;
}

function sha256(bytes: string, encoding: "hex" | "latin1"): string {
  return createHash("sha256").update(bytes, "latin1").digest(encoding);
}
