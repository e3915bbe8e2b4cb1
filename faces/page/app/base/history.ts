/** Where the person was in each entry of the browser's history, so that Back, Forward and a reload return there. */
export interface Spot {
  readonly top: number;
  /** A selector for the link that had the focus. */
  readonly focus?: string;
}

const SPOTS = "lux9-spots";
const SPOTS_MAX = 100;
let current: string | undefined;
let carried: Spot | undefined;

// The browser would scroll before the view is there.
history.scrollRestoration = "manual";
addEventListener("pagehide", leave);

/** Notes the spot in the entry that was left, and returns the spot in the new one if it was shown before. */
export function enter(): Spot | undefined {
  leave();
  const key: string = history.state?.key ?? String(Math.random()).replace("0.", "k");
  history.replaceState({ key }, "");
  const spot = carried ?? spots()[key];
  carried = undefined;
  return spot;
}

/** To be called once the view is in the document. */
export function arrive(main: HTMLElement, spot: Spot | undefined): void {
  current = history.state?.key;
  // A long list takes its height, and then draws the rows at the new position.
  dispatchEvent(new Event("layout"));
  scrollTo(0, spot?.top ?? 0);
  dispatchEvent(new Event("layout"));
  // A screen reader says where the person is now.
  const target = spot?.focus && main.querySelector<HTMLElement>(spot.focus) || main.querySelector("h1");
  target?.focus({ preventScroll: true });
}

/** Shows another view in place of this one, so that Back skips it. */
export function replaceView(address: string, focus?: string): void {
  carried = { top: scrollY, focus };
  location.replace(address);
}

/** Changes the address of the view that is shown. */
export function rewriteAddress(address: string): void {
  history.replaceState(history.state, "", address);
}

export function forgetSpots(): void {
  current = undefined;
  sessionStorage.removeItem(SPOTS);
}

function leave(): void {
  if (current === undefined) return;
  const href = document.activeElement?.getAttribute("href");
  const spot = { top: scrollY, focus: href ? `a[href="${CSS.escape(href)}"]` : undefined };
  const all = Object.entries({ ...spots(), [current]: spot });
  sessionStorage.setItem(SPOTS, JSON.stringify(Object.fromEntries(all.slice(-SPOTS_MAX))));
  current = undefined;
}

function spots(): Record<string, Spot> {
  return JSON.parse(sessionStorage.getItem(SPOTS) ?? "{}");
}
