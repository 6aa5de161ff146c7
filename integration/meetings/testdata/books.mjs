// Books payments. From VERSION 1 on, it books refunds too.
import process from "node:process";
import { eventType, handler, work } from "edri";

let books = handler("books").on(eventType("paid"), () => []);
if (process.env.VERSION !== "0") books = books.on(eventType("refunded"), () => []);

await work({ handlers: [books] });
