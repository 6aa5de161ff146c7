import { Client, EdriError } from "edri";
import { onboard } from "../../../jobs";

type Route = { params: Promise<{ id: string }> };

const client = new Client();

export async function PUT(request: Request, { params }: Route): Promise<Response> {
  const { email } = await request.json();
  if (typeof email !== "string") return Response.json("email must be a string", { status: 422 });
  try {
    await client.start(onboard, email, { id: `signup-${(await params).id}`, reuse: "never" });
  } catch (error) {
    const startedBefore = error instanceof EdriError && error.code === "exists";
    if (!startedBefore) throw error;
  }
  return Response.json("accepted", { status: 202 });
}

export async function GET(_request: Request, { params }: Route): Promise<Response> {
  const run = await client.describe(`signup-${(await params).id}`);
  return run ? Response.json(run.status) : new Response(null, { status: 404 });
}
