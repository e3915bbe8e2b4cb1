import { runLimits } from "../../manifest/mod.ts";
import { hasSecret } from "../../pipeline/mod.ts";
import type { InputName } from "../inputs/input.ts";
import { hashOfParts, keyOf } from "../key.ts";
import type { Step } from "../runs/steps.ts";
import { NineError } from "../../../os/mod.ts";
import type { Question } from "../job_messages.ts";
import type { Origin } from "../peers.ts";
import { labelsOf } from "../runs/labels.ts";
import { needsSeed } from "../runs/needs_seed.ts";

/** A pipeline over inputs that other nodes may hold. */
export class Job implements Origin {
  /**
   * The cache key of another node's result. It is made of the inputs' origins, and not of hashes that the other node
   * claims, so a false result can never stand for a file that its maker could not write.
   */
  readonly id: string;
  readonly fingerprint: string;
  readonly #origins: readonly Origin[];

  private constructor(readonly steps: readonly Step[], readonly inputs: readonly InputName[]) {
    this.fingerprint = fingerprintOf(steps);
    this.#origins = inputs.flatMap(({ origin }) => origin ?? []);
    this.id = hashOfParts([
      "lux9 job 1",
      this.fingerprint,
      ...inputs.map(({ origin }) => origin?.id ?? ""),
      ...steps[0].labels.using,
    ]);
  }

  /** Undefined where the pipeline has to run on this node. */
  static of(steps: readonly Step[], inputs: readonly InputName[]): Job | undefined {
    const areNamed = inputs.some(({ origin }) => origin) &&
      inputs.every(({ origin, size }) => origin || size === 0);
    return areNamed && mayTravel(steps) ? new Job(steps, inputs) : undefined;
  }

  get outputBytesMax(): number {
    const { module, tree } = this.steps.at(-1)!;
    return Math.min(
      runLimits(module.manifest.limits).outputBytes,
      tree?.listedBytes ?? tree?.bytesMax ?? Infinity,
    );
  }

  isAbsent(): boolean {
    return this.#origins.some((origin) => origin.isAbsent());
  }

  /** The nodes that may hold every input. */
  holders(): readonly string[] {
    return this.#origins.map((origin) => origin.holders())
      .reduce((common, nodes) => common.filter((node) => nodes.includes(node)));
  }

  address(): Question {
    return {
      stages: this.steps.map(({ module: { name }, argv, tree }) => ({ name, args: argv, tree })),
      fingerprint: this.fingerprint,
      labels: labelsOf(this.steps),
      inputs: this.inputs.map(({ origin }) => origin ? origin.address() ?? noAddress() : null),
    };
  }
}

function noAddress(): never {
  throw new NineError("ENOENT", "An input has no name on other nodes");
}

/** A module with grants reads this node's files. */
export function mayTravel(steps: readonly Step[]): boolean {
  return steps.every(({ module, argv }) => module.grants.length === 0 && !hasSecret(argv, module.manifest));
}

/**
 * Equal on two nodes if the pipeline gives the same result, or the same failure, on both, apart from its random bytes. A node of 0.7.0
 * draws those without a secret, so it must decline the modules that may show them.
 */
export function fingerprintOf(steps: readonly Step[]): string {
  const unkeyed = unkeyedFingerprintOf(steps);
  const mayShowRandom = steps.some(({ module, argv }) => needsSeed(module, argv));
  return mayShowRandom ? hashOfParts([unkeyed, "secret seed"]) : unkeyed;
}

/** The fingerprint in a job from a node of 0.7.0. */
export function unkeyedFingerprintOf(steps: readonly Step[]): string {
  return hashOfParts(steps.flatMap(({ module, argv, env }) => {
    const { fuel, memory, output } = module.manifest.limits;
    // With two inputs, the key also covers how they are joined.
    return [keyOf({ module, argv, inputs: ["", ""], env }), `${fuel} ${memory} ${output}`];
  }));
}
