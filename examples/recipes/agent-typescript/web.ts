import { readFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { json } from "node:stream/consumers";
import { Client, EdriError } from "edri";

const client = new Client();

async function stream(id: string, after: string | undefined, response: ServerResponse): Promise<void> {
  const closed = new AbortController();
  response.on("close", () => closed.abort());
  response.writeHead(200, { "Content-Type": "text/event-stream" });
  try {
    for await (const part of client.output(id, { after, signal: closed.signal })) {
      response.write(`id: ${part.position}\ndata: ${JSON.stringify(part)}\n\n`);
    }
    response.write(`event: end\ndata: ${(await client.describe(id))?.status}\n\n`);
  } catch (error) {
    if (error instanceof EdriError && ["not_found", "compacted"].includes(error.code)) {
      response.write("event: end\ndata: not found\n\n");
    } else if (!closed.signal.aborted) throw error;
  }
}

async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const [, chat, decision] = /^\/chats\/([\w-]+)(?:\/decisions\/([\w-]+))?$/.exec(request.url ?? "") ?? [];
  const id = `chat-${chat}`;
  if (!chat) response.setHeader("Content-Type", "text/html").write(await readFile("../chat.html"));
  else if (request.method !== "PUT") await stream(id, request.headersDistinct["last-event-id"]?.[0], response);
  else if (decision) await client.signal(id, `decision-${decision}`, await json(request));
  else await client.start("support", String(await json(request)), { id, conflict: "use", reuse: "never" });
}

createServer(async (request, response) => {
  await serve(request, response).catch((error: unknown) => {
    console.error(error);
    response.statusCode = 500;
  });
  response.end();
}).listen(Number(process.argv[2]), "127.0.0.1");
