export async function register(): Promise<void> {
  if (process.env.NEXT_RUNTIME === "nodejs") {
    const { work } = await import("edri");
    const { jobs } = await import("./jobs");
    // Do not await work: it returns only when the worker stops.
    work(jobs).catch((error: unknown) => {
      console.error(error);
      process.exit(1);
    });
  }
}
