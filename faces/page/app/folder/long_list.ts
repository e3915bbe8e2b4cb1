import { h } from "../base/dom.ts";

export interface LongList<Item> {
  readonly element: HTMLElement;
  show(items: readonly Item[], classes: string): void;
  /** Moves the keyboard's focus to an item, wherever in the list it is. */
  focus(index: number): void;
  /** The elements that exist now. */
  drawn(): Iterable<readonly [Item, HTMLElement]>;
}

/** Rows above and below the screen. Tab needs some to go to. */
const SPARE_PX = 900;

/**
 * A list that has elements only for the items near the screen. Its style must make it a grid with rows of one height.
 * An element stays as long as its item's key does.
 */
export function longList<Item>(
  signal: AbortSignal,
  keyOf: (item: Item) => string,
  draw: (item: Item) => HTMLElement,
): LongList<Item> {
  const element = h("ul", { onkeydown, tabindex: -1 });
  let items: readonly Item[] = [];
  let drawn = new Map<string, readonly [Item, HTMLElement]>();
  let range = "";
  let columns = 1;

  function update(): void {
    if (!element.isConnected) return;
    const style = getComputedStyle(element);
    const rowPx = parseFloat(style.gridAutoRows);
    columns = style.gridTemplateColumns.split(" ").length;
    const rows = Math.ceil(items.length / columns);
    const { top } = element.getBoundingClientRect();
    const rowAt = (px: number) => Math.max(0, Math.min(rows, Math.floor((px - top) / rowPx)));
    const first = rowAt(-SPARE_PX);
    const end = rowAt(innerHeight + SPARE_PX + rowPx);
    if (range === (range = [first, end, columns, rowPx].join())) return;
    element.style.height = `${rows * rowPx}px`;
    element.style.paddingTop = `${first * rowPx}px`;
    const before = drawn;
    drawn = new Map(
      items.slice(first * columns, end * columns).map((item, i) => {
        const key = keyOf(item);
        const row = before.get(key)?.[1] ?? draw(item);
        row.ariaPosInSet = String(first * columns + i + 1);
        row.ariaSetSize = String(items.length);
        return [key, [item, row]];
      }),
    );
    for (const [key, [, row]] of before) if (!drawn.has(key)) row.remove();
    // Moving an element would take its focus away.
    let next = element.firstElementChild;
    for (const [, row] of drawn.values()) {
      if (row === next) next = row.nextElementSibling;
      else element.insertBefore(row, next);
    }
  }

  function onkeydown(event: KeyboardEvent): void {
    const steps: Record<string, number> = {
      ArrowDown: columns,
      ArrowUp: -columns,
      Home: -Infinity,
      End: Infinity,
      ...columns > 1 && { ArrowRight: 1, ArrowLeft: -1 },
    };
    const row = (event.target as Element).closest("li");
    if (!row || !(event.key in steps) || event.altKey || event.metaKey) return;
    event.preventDefault();
    const index = Math.max(0, Math.min(items.length - 1, Number(row.ariaPosInSet) - 1 + steps[event.key]));
    if (!Number.isFinite(steps[event.key])) {
      element.scrollIntoView({ block: index === 0 ? "start" : "end" });
      update();
    }
    drawn.get(keyOf(items[index]))?.[1].querySelector("a")?.focus();
  }

  function focus(index: number): void {
    if (index < 0) return element.focus({ preventScroll: true });
    if (!drawn.has(keyOf(items[index]))) {
      const { top, height } = element.getBoundingClientRect();
      scrollBy(0, top + height * index / items.length - innerHeight / 2);
      update();
    }
    drawn.get(keyOf(items[index]))?.[1].querySelector("a")?.focus();
  }

  for (const type of ["scroll", "resize", "layout"]) addEventListener(type, update, { signal });
  return {
    element,
    drawn: () => drawn.values(),
    focus,
    show(next, classes) {
      const focused = element.querySelector("li:focus-within");
      if (element.className !== classes) {
        element.replaceChildren();
        drawn.clear();
      }
      items = next;
      range = "";
      element.className = classes;
      update();
      // The row that takes the place of a deleted one takes its focus too.
      if (focused?.isConnected === false) focus(Math.min(items.length, Number(focused.ariaPosInSet)) - 1);
    },
  };
}
