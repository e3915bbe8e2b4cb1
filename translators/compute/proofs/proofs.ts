import { evictOldest } from "../../../lib/evict_oldest.ts";
import { Proof, type TreeWatch } from "./proof.ts";

/** Fewer files cost less to examine again than to watch. */
const WATCHED_FILES_MIN = 32;
/** Each takes an instance of inotify, of which a user has 128. */
const PROOFS_MAX = 8;
const QUESTIONS_MAX = 1000;

/** The request that asks. */
interface Asking {
  readonly shared: { readonly proof?: Proof; hasProvedInputs?: boolean };
  record(proof: Proof): void;
}

/** A question that takes many looks at files. */
interface Question {
  proof?: Proof;
  /** It is current while the proof holds. */
  answer?: unknown;
}

/**
 * Remembers answers that take many looks at files, for as long as a proof shows that they are current. Without it, `cp -r` of a site
 * would examine all pages for the menu of each page. The first request finds that a question is costly, and the second one watches.
 */
export class Proofs {
  readonly #questions = new Map<string, Question>();
  /** The oldest comes first. */
  readonly #proofs = new Set<Proof>();

  constructor(readonly watch?: () => TreeWatch) {}

  get isEmpty(): boolean {
    return this.#proofs.size === 0;
  }

  /** The answer, if it is proved to be current. */
  find<T>(key: string, { shared }: Asking): T | undefined {
    const { proof, answer } = this.#questions.get(key) ?? {};
    if (answer === undefined || !proof!.holds()) return undefined;
    shared.proof?.addPremise(proof!);
    shared.hasProvedInputs = true;
    return answer as T;
  }

  /** Call it before examining the files. The result takes the answer, and the number of files that were examined. */
  begin(key: string, asking: Asking): (answer: unknown, fileCount: number) => void {
    const known = this.#questions.get(key);
    if (!known || !this.watch) {
      return (_answer, fileCount) => {
        if (fileCount >= WATCHED_FILES_MIN) this.#questions.getOrInsert(key, {});
        evictOldest(this.#questions, QUESTIONS_MAX);
      };
    }
    const isBeingProved = known.proof?.isRecording && known.proof !== asking.shared.proof;
    if (isBeingProved || known.proof?.isImpossible) return () => {};
    const proof = asking.shared.proof ?? this.#start(asking, this.watch());
    const question: Question = { proof };
    this.#questions.set(key, question);
    return (answer) => {
      if (!proof.isRecording) return;
      question.answer = answer;
      proof.use();
    };
  }

  #start(asking: Asking, watch: TreeWatch): Proof {
    if (this.#proofs.size === PROOFS_MAX) this.#proofs.values().next().value!.end();
    const proof = new Proof(watch, () => {
      this.#proofs.delete(proof);
      for (const question of this.#questions.values()) {
        if (question.proof === proof) question.answer = undefined;
      }
    });
    this.#proofs.add(proof);
    asking.record(proof);
    return proof;
  }

  close(): void {
    for (const proof of this.#proofs) proof.end();
  }
}
