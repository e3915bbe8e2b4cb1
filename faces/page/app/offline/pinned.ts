/** Keeps pinned folders current while the node is there, and lets them stand in for it while it is not. */
import { apiUrl, connection, isOffline, request, setStandIn } from "../base/api.ts";
import { announce, onChange } from "../base/changes.ts";
import { h } from "../base/dom.ts";
import { isWithin, link } from "../base/paths.ts";
import { saveBlob } from "../base/save_blob.ts";
import { plural } from "../base/words.ts";
import { failureToast } from "../parts/controls.ts";
import { setCount } from "../parts/navigation.ts";
import { reportChange } from "../parts/report_change.ts";
import { copyFolder } from "./copy_folder.ts";
import { getFromNode, ignoreStatus } from "./node_calls.ts";
import { sendEdits } from "./send_edits.ts";
import { standInFor } from "./stand_in.ts";
import { below, type Pin, resultOf, Store } from "./store.ts";
import { setPinning } from "./users.ts";
import { keepWorkerFiles } from "./worker.ts";

const RETRY_MS = 60_000;
let instance: Pinned | undefined;

export const pinnedOf = (user: string): Pinned => instance ??= new Pinned(user);

/** Sends `change` when pins, edits or notices have changed, in this tab or another. */
class Pinned extends EventTarget {
  readonly store: Store;
  readonly #tabs: BroadcastChannel;
  #following = new AbortController();
  #translators: Pin["translators"];

  constructor(user: string) {
    super();
    this.store = new Store(user, () => {
      failureToast("The browser has deleted the offline folders, with any edits that were waiting there");
      this.#follow().then(() => this.#show([]));
    });
    this.#tabs = new BroadcastChannel(this.store.name);
    this.#tabs.onmessage = ({ data }) => this.#show(data);
    setStandIn(standInFor(this.store, (paths) => {
      this.#changed(paths);
      this.sync();
    }));
    connection.addEventListener("online", () => this.sync());
    addEventListener("click", saveFromCopy);
    // The cause of a refusal, such as a full disk, may end without an event.
    setInterval(async () => (await this.store.editAfter(0)) && this.sync(), RETRY_MS);
    this.#show();
    this.#follow().then(() => this.sync());
  }

  async pin(path: string): Promise<void> {
    setPinning(this.store.user, true);
    // Otherwise the browser may delete edits when its disk fills.
    navigator.storage.persist?.();
    await this.store.change(({ pins }) => void pins.put({ path }));
    await this.#follow();
    this.#changed();
    await this.sync(path);
  }

  /** Edits in the folder still go to the node. */
  async unpin(path: string): Promise<void> {
    await this.store.change(async ({ pins, copies }) => {
      pins.delete(path);
      const others = await resultOf<Pin[]>(pins.getAll());
      for (const key of [path, ...await resultOf(copies.getAllKeys(below(path)))]) {
        if (!others.some((pin) => isWithin(String(key), pin.path))) copies.delete(key);
      }
    });
    await this.#follow();
    this.#changed();
  }

  async drop(table: "edits" | "notices", key: number | IDBKeyRange): Promise<void> {
    await this.store.change((tables) => void tables[table].delete(key));
    this.#changed();
    if (table === "edits") await this.sync();
  }

  /** Sends the edits, and then copies one pinned folder or all. Tabs take turns. Never throws. */
  async sync(only?: string): Promise<void> {
    if (isOffline()) return;
    await navigator.locks.request(this.store.name, async () => {
      // Another user may have signed in from another tab.
      if ((await getFromNode<{ user: string }>("session")).user !== this.store.user) return;
      // A refused write may itself cause events in its folder, so events do not bring it up again.
      const { paths, notices, refusals } = await sendEdits(
        this.store,
        only === undefined,
        () => this.#changed(),
      );
      if (notices.length > 0) {
        failureToast(
          `${plural(notices.length, "offline edit")} met other changes. `,
          h("a", { href: link("pinned") }, "See what happened"),
        );
      }
      if (refusals > 0) {
        failureToast(
          `The node refused ${plural(refusals, "offline edit")}. `,
          h("a", { href: link("pinned") }, "See why"),
        );
      }
      if (paths.length > 0 && !isOffline()) reportChange("Offline edits arrived", paths, { isQuiet: true });
      for (const { path } of await this.store.pins()) {
        if (only !== undefined && path !== only) continue;
        await copyFolder(
          this.store,
          path,
          this.#translators ??= await keepTranslators().catch(() => undefined),
        );
        this.#changed();
      }
      // A lost connection and an ended session have their own messages, and the next sync starts over.
    }).catch(() => {});
  }

  async #follow(): Promise<void> {
    const pins = await this.store.pins();
    this.#following.abort();
    this.#following = new AbortController();
    for (const { path } of pins) onChange(path, this.#following.signal, () => this.sync(path));
  }

  #changed(paths?: string[]): void {
    this.#tabs.postMessage(paths);
    this.#show(paths);
  }

  #show(paths?: string[]): void {
    if (paths) announce(paths);
    this.dispatchEvent(new Event("change"));
    Promise.all([this.store.edits(), this.store.notices()]).then((all) =>
      setCount("pinned", all.flat().length)
    );
  }
}

/** An installed translator may have a built-in one's name. The browser must not run another program than the node would. */
async function keepTranslators(): Promise<Pin["translators"]> {
  const names = await keepWorkerFiles();
  const listed = await ignoreStatus(
    [403, 404],
    getFromNode<{ translators: { name: string; origin: string }[] }>("translators"),
  );
  return listed?.translators.filter(({ name, origin }) => origin === "built-in" && names.includes(name)) ??
    [];
}

/** The browser would ask the node for a download. */
async function saveFromCopy(event: MouseEvent): Promise<void> {
  const clicked = (event.target as Element).closest<HTMLAnchorElement>("a[download]");
  const url = clicked?.getAttribute("href");
  if (event.defaultPrevented || !isOffline() || !url?.startsWith(apiUrl(""))) return;
  event.preventDefault();
  saveBlob(await (await request(url)).blob(), clicked!.download);
}
