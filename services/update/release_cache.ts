import { orAborted } from "../../lib/async/or_aborted.ts";
import { Serial } from "../../lib/async/serial.ts";
import { backOffMs, Errno, errnoOf, reasonOf } from "../../os/mod.ts";
import type { Releases } from "../../node/releases/client/mod.ts";
import type { Release } from "../../node/releases/manifest/mod.ts";
import { recordWayBack, type VersionsFolder, type VersionsState } from "../../node/releases/versions/mod.ts";
import type { UpdateHost } from "./host.ts";

const loadClient = (): Promise<typeof import("../../node/releases/client/mod.ts")> =>
  import(import.meta.resolve("../../node/releases/client/mod.ts"));

const FRESH_MS = 60_000;

/** The verified releases as this node last saw them. Verifying costs time, so it is not repeated at every step. */
export class ReleaseCache {
  /** Empty while they cannot be verified. */
  all: readonly Release[] = [];
  lastError: string | undefined;
  /** When to look again, by `performance.now()`. */
  dueMs = 0;
  #misses = 0;
  #withdrawals: Record<string, string> = {};
  readonly #serial = new Serial();

  constructor(readonly host: UpdateHost, readonly versions: VersionsFolder) {}

  /** Looks again. It does so sooner while something is wrong, or the version `wanted` has not arrived. Never throws. */
  async refresh(wanted: string | undefined, signal: AbortSignal): Promise<void> {
    let isMissed = true;
    try {
      await this.use(signal, () => {});
      isMissed = wanted !== undefined && !this.all.some(({ version }) => version === wanted);
    } catch (thrown) {
      // Nothing is published yet, or the volume is on its way.
      const isUsual = errnoOf(thrown) === Errno.EAGAIN ||
        errnoOf(thrown) === Errno.ENOENT && wanted === undefined;
      [this.all, this.lastError] = [[], isUsual ? undefined : reasonOf(thrown)];
    }
    this.#misses = isMissed ? this.#misses + 1 : 0;
    this.dueMs = performance.now() +
      (isMissed ? backOffMs({ firstMs: 500, lastMs: FRESH_MS }, this.#misses) : FRESH_MS);
  }

  /** Has the next step look again. */
  expire(): void {
    this.dueMs = this.#misses = 0;
  }

  /** Why a version was withdrawn, if any look has seen that. */
  withdrawal(version: string): string | undefined {
    return this.#withdrawals[version];
  }

  /** Looks again, and says if a version was withdrawn or is no longer signed. A repository that cannot be verified says nothing. */
  async refusal(version: string, signal: AbortSignal): Promise<string | undefined> {
    const all = await orAborted(this.use(signal, ({ all }) => all), signal).catch(() => undefined);
    if (all === undefined) return undefined;
    if (!all.some((one) => one.version === version)) return "it is no longer signed";
    const withdrawal = this.withdrawal(version);
    return withdrawal === undefined ? undefined : `it was withdrawn (${withdrawal})`;
  }

  /** Why the node cannot return to its previous version. It takes turns with `use`, since both write the withdrawals. */
  refusalToGoBack(state: VersionsState): Promise<string | undefined> {
    return this.#serial.run(() => recordWayBack(this.versions, state));
  }

  /** Unpacks a release beside the running version, or verifies the one that is there. */
  install({ version, arch }: Release, signal: AbortSignal): Promise<unknown> {
    const { versions, host } = this;
    const running = versions.folderOf(host.version);
    return this.use(
      signal,
      (releases) =>
        releases.install(releases.find(version, arch), versions.folderOf(version), {
          reuse: [running],
          signal,
        }),
    );
  }

  /** Verifies the repository now. Throws why it cannot be trusted. */
  async use<T>(signal: AbortSignal, act: (releases: Releases) => T | Promise<T>): Promise<T> {
    const { meshReleases } = await loadClient();
    return await this.#serial.run(async () => {
      const saved = await this.versions.withdrawals();
      const reasons = Object.assign(this.#withdrawals, saved);
      await using owner = await this.host.connect();
      const releases = await meshReleases(owner.tree, this.host.home, {
        root: this.host.settings()?.root,
        signal,
      });
      for (const { version, withdrawn } of releases.all) {
        if (withdrawn !== undefined) reasons[version] = withdrawn;
      }
      // A withdrawal outlasts expired signatures and a publisher's restored backup. On a full disk the next look saves it.
      if (Object.keys(reasons).length > Object.keys(saved).length) {
        await this.versions.saveWithdrawals(reasons).catch(this.host.onError);
      }
      this.all = releases.all.map((one) => ({ ...one, withdrawn: reasons[one.version] }));
      this.lastError = undefined;
      return await act(releases);
    });
  }
}
