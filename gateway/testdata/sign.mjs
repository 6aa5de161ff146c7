// Signs webhooks with the senders' libraries. It reads a list of {sender, secret, id, body, age},
// and writes the list of their headers. It runs in the folder that has the libraries.
import process from "node:process";
import { json } from "node:stream/consumers";
import { sign } from "@octokit/webhooks-methods";
import { Webhook } from "standardwebhooks";
import Stripe from "stripe";

async function headersOf({ sender, secret, id, body, age }) {
  const timestamp = Math.floor(Date.now() / 1000) - age;
  if (sender === "github") {
    return { "x-hub-signature-256": await sign(secret, body), "x-github-delivery": id, "x-github-event": "issues" };
  }
  if (sender === "stripe") {
    return { "stripe-signature": Stripe.webhooks.generateTestHeaderString({ payload: body, secret, timestamp }) };
  }
  const signature = new Webhook(secret).sign(id, new Date(timestamp * 1000), body);
  return { "webhook-signature": signature, "webhook-id": id, "webhook-timestamp": String(timestamp) };
}

const webhooks = await json(process.stdin);
const headers = await Promise.all(webhooks.map(headersOf));
process.stdout.write(JSON.stringify(headers.map((h) => Object.entries(h).flat())));
