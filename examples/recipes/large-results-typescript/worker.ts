import { createHash } from "node:crypto";
import { GetObjectCommand, PutObjectCommand, S3Client } from "@aws-sdk/client-s3";
import { step, work, workflow } from "edri";

type Reference = { bucket: string; key: string };

const s3 = new S3Client();

async function store(effectId: string, data: string): Promise<Reference> {
  const bucket = String(process.env.BUCKET);
  const key = `results/${effectId}/${createHash("sha256").update(data).digest("hex")}`;
  await s3.send(new PutObjectCommand({ Bucket: bucket, Key: key, Body: data }));
  return { bucket, key };
}

async function load({ bucket, key }: Reference): Promise<string> {
  const object = await s3.send(new GetObjectCommand({ Bucket: bucket, Key: key }));
  if (!object.Body) throw new Error(`the object ${key} has no body`);
  return object.Body.transformToString();
}

const render = step("render", (rows: number, attempt) =>
  store(attempt.effectId, Array.from({ length: rows }, (_, n) => `${n},${n * n}\n`).join("")),
);

const deliver = step("deliver", { timeout: "5m" }, async (reference: Reference, attempt) => {
  const response = await fetch(`${process.env.SERVICE_URL}/reports`, {
    method: "POST",
    headers: { "Idempotency-Key": attempt.effectId },
    body: await load(reference),
    signal: attempt.signal,
  });
  if (!response.ok) throw new Error(`the service answered ${response.status}`);
});

const report = workflow("report", 1, async (ctx, rows: number) => {
  const reference = await ctx.run(render, rows);
  await ctx.run(deliver, reference);
  return reference;
});

await work({ workflows: [report], steps: [render, deliver] });
