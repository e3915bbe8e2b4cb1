import { type Child, div, fill } from "../base/dom.ts";
import { button, failure, note } from "../parts/controls.ts";

interface Pages<Entry> {
  read(cursor: string | undefined): Promise<{ entries: readonly Entry[]; next?: string | number }>;
  draw(entry: Entry): HTMLElement;
  /** Chooses among the entries of all pages so far. */
  select?(entries: Entry[]): Entry[];
  empty(): Child;
  readonly moreLabel: string;
}

/** A list with a button for its next page. `refresh` reads the shown pages again, and keeps unchanged rows as they are. */
export function pagedList<Entry>(
  { read, draw, select = (all) => all, empty, moreLabel }: Pages<Entry>,
): { element: HTMLElement; refresh(): Promise<void> } {
  const element = div("card past-list", note("Reading…"));
  let rows = new Map<string, HTMLElement>();
  let entries: Entry[] = [];
  let next: string | undefined;
  let extraPages = 0;
  let turn = Promise.resolve();
  const inTurn = (work: () => Promise<void>) =>
    turn = turn.then(work).then(() => show(), (thrown) => show(failure(thrown)));
  const more = div(
    "past-more",
    button(moreLabel, () =>
      inTurn(async () => {
        await readOn();
        extraPages++;
      })),
  );

  /** The node searches for a limited time, so a page may have nothing new. */
  async function readOn(): Promise<void> {
    const count = entries.length;
    do {
      const page = await read(next);
      entries = select([...entries, ...page.entries]);
      next = page.next?.toString();
    } while (next !== undefined && entries.length === count);
  }

  async function readAgain(): Promise<void> {
    entries = [];
    next = undefined;
    await readOn();
    for (let i = 0; i < extraPages && next !== undefined; i++) await readOn();
  }

  function show(error?: HTMLElement): void {
    rows = new Map(entries.map((entry) => {
      const key = JSON.stringify(entry);
      return [key, rows.get(key) ?? draw(entry)];
    }));
    fill(element, [...rows.values()], error ?? (rows.size === 0 && empty()), next !== undefined && more);
  }

  inTurn(readAgain);
  return { element, refresh: () => inTurn(readAgain) };
}
