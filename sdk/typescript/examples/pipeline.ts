// A document pipeline: parallel steps, a streamed summary, an approval with a timeout, and compensation.
import { eventType, Failure, step, workflow } from "edri";

export type Document = { id: string; text: string };
export type Decision = { by: string; approved: boolean };
export type Report = { words: number; keywords: string[]; summary: string; approvedBy: string };

export const Published = eventType<Report>("document.published");

const saveDraft = step("save_draft", ({ id, text }: Document, attempt) => {
  attempt.commit({ op: "put", key: "drafts/" + id, value: text });
});

const discardDraft = step("discard_draft", (id: string, attempt) => {
  attempt.commit({ op: "delete", key: "drafts/" + id });
});

const countWords = step("count_words", { timeout: "30s" }, (text: string) => text.match(/\S+/g)?.length ?? 0);

const findKeywords = step("find_keywords", { timeout: "30s" }, (text: string) => {
  const counts = new Map<string, number>();
  for (const word of text.toLowerCase().match(/\p{L}{5,}/gu) ?? []) counts.set(word, (counts.get(word) ?? 0) + 1);
  return [...counts]
    .sort((a, b) => b[1] - a[1])
    .slice(0, 3)
    .map(([word]) => word);
});

// It takes the first sentence of each paragraph. A language model's answer would be streamed in the same way.
const summarize = step("summarize", { heartbeat: "30s", retry: { attempts: 5 } }, ({ text }: Document, attempt) => {
  const paragraphs = text.split("\n\n").map((lines) => lines.trim().replace(/\s+/g, " "));
  const sentences = paragraphs.filter(Boolean).map((paragraph) => paragraph.split(/(?<=[.!?]) /)[0]);
  if (sentences.length === 0) sentences.push("The document is empty.");
  // A retry starts over, and its output replaces this attempt's.
  for (const sentence of sentences) {
    attempt.output(sentence);
    attempt.heartbeat();
  }
  return sentences.join(" ");
});

const publish = step("publish", ({ id, report }: { id: string; report: Report }, attempt) => {
  attempt.commit(
    { op: "append", stream: "documents/" + id, event: Published(report) },
    { op: "delete", key: "drafts/" + id },
  );
});

export const review = workflow("review", 1, async (ctx, document: Document): Promise<Report> => {
  let stage = "analyzing";
  ctx.onQuery("stage", () => stage);

  await ctx.run(saveDraft, document);
  ctx.compensate(discardDraft, document.id); // after a rejection, a timeout or a cancel

  const [words, keywords, summary] = await Promise.all([
    ctx.run(countWords, document.text),
    ctx.run(findKeywords, document.text),
    ctx.run(summarize, document),
  ]);

  stage = "waiting for a decision";
  const { by, approved } = await ctx.receive<Decision>("decision", { timeout: "48h" });
  if (!approved) throw new Failure("rejected", `${by} rejected the document`);

  const report = { words, keywords, summary, approvedBy: by };
  await ctx.run(publish, { id: document.id, report });
  stage = "published";
  return report;
});

export const steps = [saveDraft, discardDraft, countWords, findKeywords, summarize, publish];
