/**
 * GHOSTDAG, algorithm 1 of Sompolinsky, Wyborski and Zohar, https://eprint.iacr.org/2018/104.
 *
 * A block inherits the blue set of its selected parent, the parent with the most blue work. It then goes through its merge set,
 * past(B) \ past(selected parent), and colours a block blue if the blue set stays a k-cluster: no blue block has more than k
 * blue blocks in its anticone.
 */

/** Only so many times k blocks of a merge set can become blue. This bounds the cost of a branch that comes late. */
const CANDIDATES_PER_K = 10;

/** How a block with certain parents colours its past. */
interface Colouring {
  readonly selected: Vertex | undefined;
  /** The selected parent, then the merge set in order. */
  readonly merged: readonly Vertex[];
  /** The blue ones among `merged`. */
  readonly blues: Vertex[];
  /** The number of blue blocks in the anticone of each blue block, where this block changed it. */
  readonly anticones: Map<Vertex, number>;
}

export interface Vertex extends Colouring {
  readonly id: string;
  readonly parents: readonly Vertex[];
  readonly work: number;
  readonly blueScore: number;
  readonly blueWork: number;
  /** Selected parents in a row that added no work. It keeps a block behind its parents where work is equal. */
  readonly unpaid: number;
  /** All blocks of the same slot, this one included. */
  readonly twins: readonly Vertex[];
  /** The DAG is cut into chains, and `reach[c]` blocks of chain c are this block or in its past. */
  readonly chain: number;
  readonly reach: readonly number[];
}

export class Ghostdag {
  readonly genesis: Vertex;
  readonly #k: number;
  readonly #chainLengths: number[] = [];
  readonly #slots = new Map<string, Vertex[]>();

  constructor(k: number, genesisId = "", genesisWork = 1) {
    this.#k = k;
    this.genesis = this.add(genesisId, [], genesisId, genesisWork);
  }

  /** Colours a new block. Of the blocks of one `slot` (author and number) only the first in order adds work. */
  add(id: string, parents: readonly Vertex[], slot = id, work = 1): Vertex {
    const { selected, merged, blues, anticones } = this.#colour(parents);
    let added = 0;
    for (const blue of blues) if (isFirstOfSlot(blue, merged)) added += blue.work;

    const reach = this.#chainLengths.map(() => 0);
    for (const parent of parents) parent.reach.forEach((count, c) => reach[c] = Math.max(reach[c], count));
    let chain = reach.findIndex((count, c) => count === this.#chainLengths[c]);
    if (chain < 0) chain = reach.length;
    reach[chain] = this.#chainLengths[chain] = (reach[chain] ?? 0) + 1;

    const twins = this.#slots.getOrInsert(slot, []);
    const vertex: Vertex = {
      id,
      parents,
      work,
      selected,
      merged,
      blues,
      anticones,
      twins,
      chain,
      reach,
      blueScore: (selected?.blueScore ?? 0) + blues.length,
      blueWork: (selected?.blueWork ?? 0) + added,
      unpaid: selected && added === 0 ? selected.unpaid + 1 : 0,
    };
    twins.push(vertex);
    return vertex;
  }

  /** The tips and their past without genesis, as a block with these parents orders and colours them. */
  order(tips: readonly Vertex[]): { readonly vertex: Vertex; readonly isBlue: boolean }[] {
    const order = [];
    for (let at: Colouring | undefined = this.#colour(tips); at; at = at.selected) {
      for (const vertex of at.merged.toReversed()) order.push({ vertex, isBlue: at.blues.includes(vertex) });
    }
    order.pop();
    return order.reverse();
  }

  #colour(parents: readonly Vertex[]): Colouring {
    if (parents.length === 0) return { selected: undefined, merged: [], blues: [], anticones: new Map() };
    const selected = parents.reduce((a, b) => compare(a, b) > 0 ? a : b);
    const candidates = parents.length === 1 ? [] : mergeSet(selected, parents);
    const anticones = new Map<Vertex, number>().set(selected, 0);
    const colouring = { selected, merged: [selected, ...candidates], blues: [selected], anticones };
    for (const candidate of candidates.slice(0, CANDIDATES_PER_K * this.#k)) {
      if (colouring.blues.length > this.#k) break;
      const anticone = this.#blueAnticone(candidate, colouring);
      if (anticone === undefined) continue;
      colouring.blues.push(candidate);
      anticones.set(candidate, anticone.length);
      for (const [blue, size] of anticone) anticones.set(blue, size + 1);
    }
    return colouring;
  }

  /** The blue blocks beside a candidate, each with the size of its own blue anticone. Undefined if the candidate is red. */
  #blueAnticone(candidate: Vertex, colouring: Colouring): [Vertex, number][] | undefined {
    const found: [Vertex, number][] = [];
    for (let at = colouring;; at = at.selected!) {
      for (const blue of at.blues) {
        if (reaches(candidate, blue)) continue;
        const size = anticoneSize(blue, colouring);
        if (size === this.#k || found.push([blue, size]) > this.#k) return undefined;
      }
      if (reaches(candidate, at.selected!)) return found;
    }
  }
}

/** The total order of blocks that are merged together. Every block comes after its past. */
function compare(a: Vertex, b: Vertex): number {
  return a.blueWork - b.blueWork || a.unpaid - b.unpaid || (a.id < b.id ? -1 : 1);
}

/** Whether `earlier` is `later` or in its past. */
function reaches(later: Vertex, earlier: Vertex): boolean {
  const { chain } = earlier;
  return chain < later.reach.length && later.reach[chain] >= earlier.reach[chain];
}

function mergeSet(selected: Vertex, parents: readonly Vertex[]): Vertex[] {
  const found = new Set(parents.filter((parent) => !reaches(selected, parent)));
  for (const vertex of found) {
    for (const parent of vertex.parents) if (!reaches(selected, parent)) found.add(parent);
  }
  return [...found].sort(compare);
}

function anticoneSize(blue: Vertex, from: Colouring): number {
  for (let at = from;; at = at.selected!) {
    const size = at.anticones.get(blue);
    if (size !== undefined) return size;
  }
}

function isFirstOfSlot(vertex: Vertex, merged: readonly Vertex[]): boolean {
  const { twins } = vertex;
  if (twins.length === 1) return true;
  return merged.find((other) => other.twins === twins) === vertex &&
    !twins.some((twin) => twin !== vertex && reaches(merged[0], twin));
}
