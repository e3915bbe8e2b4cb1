/**
 * The part of the simulation of years in which one machine backs up a folder to a disk. A second machine restores from that disk
 * now and then, spoils its files, and tries to store them.
 */
import assert from "node:assert/strict";
import { choosePoint } from "../../cli/vaults/choose_point.ts";
import { call } from "../../servers/volume/testing/fixture.ts";
import { type Copy, World } from "../../services/vaults/exchange/testing/vaults.ts";
import { filesOf, reading } from "../../services/vaults/points/testing/points.ts";
import type { Random } from "../../state/disk/random.ts";
import { DAY_MS } from "./archive_model.ts";

/** The default retention keeps the last point of a day for this long. */
const KEPT_MS = 180 * DAY_MS;
const STEPS_BETWEEN_RESTORES = 10;

export class SourceSimulation implements AsyncDisposable {
  readonly counts = { "steps of the source": 0, "second machines": 0 };
  readonly #world = new World();
  /** The texts that the source's user has written, by path. */
  readonly #files = new Map<string, string>();
  readonly #confirmed: { timeMs: number; files: Map<string, string> }[] = [];
  #source: Copy | undefined;

  constructor(readonly random: Random) {}

  async step(nowMs: number): Promise<void> {
    this.#world.nowMs = () => nowMs;
    const source = this.#source ??= await this.#world.copy();
    const name = `file-${this.random.below(4)}`;
    await source.write(name, `written at ${nowMs}`);
    this.#files.set(`/${name}`, `written at ${nowMs}`);
    await source.update({ isSource: true });
    this.#confirmed.push({ timeMs: nowMs, files: new Map(this.#files) });
    if (this.counts["steps of the source"]++ % STEPS_BETWEEN_RESTORES === 1) {
      await this.#restoreElsewhere(source, name);
    }
    await this.#checkPoints();
  }

  async #restoreElsewhere(source: Copy, victim: string): Promise<void> {
    const world = this.#world;
    const { paperKey } = world;
    const before = source.dump();
    const second = await world.copy((await world.restore()).folder);
    await second.server.remove(await second.server.walk(second.root, victim, call), call);
    await second.write("stray", "from the second machine");
    await assert.rejects(second.update({ paperKey }), /Another machine/);
    await this.#checkPoints();
    await second.update({ paperKey, takesOver: true, isSource: this.random.chance(0.5), checkpoints: "now" });
    await assert.rejects(source.update({ isSource: true }), /has taken over/);
    await source.update({ isSource: true, takesOver: true });
    await assert.rejects(second.update({ isSource: true }), /Another machine/);
    await assert.rejects(second.update({ paperKey, isSource: true }), /Another machine/);
    await second.close();
    assert.deepEqual(source.dump(), before, "the second machine has changed the source");
    const { folder, problems } = await world.restore();
    const restored = await world.copy(folder);
    assert.deepEqual([problems, await restored.text(victim)], [[], this.#files.get(`/${victim}`)]);
    await restored.close();
    this.counts["second machines"]++;
  }

  /** The latest state is the source's, and each state within the retention restores by its time. */
  #checkPoints(): Promise<void> {
    const now = new Date(this.#world.nowMs());
    return reading(this.#world, async (points, all) => {
      async function textsAt(at: string | undefined): Promise<Map<string, string>> {
        const files = await filesOf(points, choosePoint(all, at, now));
        return new Map(files.entries().map(([path, bytes]) => [path, new TextDecoder().decode(bytes)]));
      }
      assert.deepEqual(await textsAt(undefined), this.#files);
      for (const { timeMs, files } of this.#confirmed) {
        if (timeMs > now.getTime() - KEPT_MS) {
          assert.deepEqual(await textsAt(new Date(timeMs).toISOString()), files);
        }
      }
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#world[Symbol.asyncDispose]();
  }
}
