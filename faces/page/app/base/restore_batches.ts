/** Splits a restore that is too large for one request, such as the Undo of thousands of files. */

export interface Request {
  readonly items: readonly { readonly path: string; readonly source: string }[];
  readonly mode?: "missing" | "replace" | "exact";
  readonly digest?: string;
  readonly volumeOnly?: boolean;
}

export interface Report {
  readonly counts: Record<"create" | "replace" | "remove" | "kept" | "skipped", number>;
  readonly changes: { action: "create" | "replace" | "remove"; path: string }[];
  readonly skipped: { path: string; reason: string }[];
  readonly notes: string[];
  readonly problem?: string;
  readonly digest: string;
  readonly undo?: Request;
}

/** The route takes a body of 1 MiB with 10,000 items. */
const BATCH_BYTES = 1_000_000;
const BATCH_ITEMS = 10_000;

export async function sendInBatches(
  request: Request,
  send: (batch: Request) => Promise<Report>,
): Promise<Report> {
  // The digest of a preview covers all items, which have then fitted into one request.
  if (request.digest !== undefined) return await send(request);
  const [first, ...others] = batchesOf(request.items);
  let report = await send({ ...request, items: first });
  let sent = first.length;
  for (const items of others) {
    try {
      report = combined(report, await send({ ...request, items }));
    } catch (thrown) {
      const problem = `Only the first ${sent} items were handled. For the others: ${
        (thrown as Error).message
      }`;
      return { ...report, problem };
    }
    sent += items.length;
  }
  return report;
}

function* batchesOf(items: Request["items"]): Generator<Request["items"]> {
  const utf8 = new TextEncoder();
  let start = 0;
  let bytes = 0;
  for (const [i, item] of items.entries()) {
    const size = utf8.encode(`${JSON.stringify(item)},`).length;
    if (bytes + size > BATCH_BYTES || i - start === BATCH_ITEMS) {
      yield items.slice(start, i);
      start = i;
      bytes = 0;
    }
    bytes += size;
  }
  yield items.slice(start);
}

function combined(a: Report, b: Report): Report {
  const counts = { ...a.counts };
  for (const key of Object.keys(counts) as (keyof typeof counts)[]) counts[key] += b.counts[key];
  return {
    ...a,
    counts,
    changes: a.changes.concat(b.changes),
    skipped: a.skipped.concat(b.skipped),
    notes: [...new Set(a.notes.concat(b.notes))],
    problem: a.problem ?? b.problem,
    undo: a.undo && b.undo ? { ...a.undo, items: a.undo.items.concat(b.undo.items) } : a.undo ?? b.undo,
  };
}
