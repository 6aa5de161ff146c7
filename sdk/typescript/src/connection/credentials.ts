// Tokens and certificates in files, which may change while the program runs.

import { existsSync, readFileSync, statSync } from "node:fs";
import { createSecureContext } from "node:tls";
import type { Certificates } from "../types.js";

/** Reads now, and then once a second or if `fresh` is set. So renewed credentials need no restart. */
export function rereading<T>(read: () => T): (fresh?: boolean) => T {
  let value = read();
  let since = performance.now();
  return (fresh) => {
    try {
      if (fresh || performance.now() - since > 1000) {
        value = read();
        since = performance.now();
      }
    } catch {
      // During a renewal, files may be missing or not match each other. The last ones stay in use.
    }
    return value;
  };
}

/** Reads a token's file again as soon as it changes, because the old token may be deleted right afterwards. */
export function tokenFile(file: string): () => string {
  const token = rereading(() => readToken(file));
  let seen = "";
  return () => {
    const before = seen;
    try {
      const stats = statSync(file);
      if (stats.isFile() && stats.size) seen = `${stats.ino} ${stats.mtimeMs} ${stats.size}`;
    } catch {
      // The last token stays in use.
    }
    return token(seen !== before);
  };
}

function readToken(file: string): string {
  // The error of a missing file would repeat a token of edri or of an OpenID issuer.
  if (/^\s*(edri_[\w-]{43}|eyJ[\w-]+\.[\w-]+\.[\w-]*)\s*$/.test(file) && !existsSync(file)) {
    throw new TypeError("EDRI_TOKEN_FILE has a token, and not the name of a file; put the token in EDRI_TOKEN");
  }
  const bytes = readFileSync(file); // Windows may put a byte order mark first
  return new TextDecoder(bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8").decode(bytes);
}

// Like edri, OpenSSL's level 1 takes RSA keys from 1024 bits, and refuses signatures with SHA-1.
const ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20:@SECLEVEL=1";

/** Takes the same folders as client.TLSFolder in Go. */
export function readFolder(folder: string): Certificates {
  const read = (name: string) => readFileSync(`${folder}/${name}`, "utf8");
  const ca = read("ca.crt");
  const holder = ["node", "client"].find((name) => existsSync(`${folder}/${name}.crt`));
  const certificates = holder ? { ca, cert: read(`${holder}.crt`), key: read(`${holder}.key`), ciphers } : { ca };
  createSecureContext(certificates); // throws if the key is not the certificate's
  return certificates;
}
