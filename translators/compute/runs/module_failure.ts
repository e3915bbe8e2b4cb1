import { NineError } from "../../../os/mod.ts";
import type { FailureReason } from "../../engine/mod.ts";
import type { Module } from "../../library/mod.ts";

/** The failures that a guest brings about, at some point of its output. */
export const GUEST_FAILURES: readonly FailureReason[] = [
  "exit code",
  "trap",
  "fuel",
  "deadline",
  "memory",
  "table",
  "stack",
  "output",
];

/** The input that made a module fail. */
interface Culprit {
  /**
   * Its index among the inputs; for a computed input, then the index among that one's inputs, and so on. A run has no
   * paths to give: users and nodes share it, and each has its own names for the same contents.
   */
  readonly trail: readonly number[];
  readonly path?: string;
  /** Whether the message begins with the path. */
  readonly isNamed?: boolean;
}

/** A failure that follows from the module and its input alone. Running it on another node would not help. */
export class ModuleFailure extends NineError {
  constructor(errno: number, readonly reason: string, readonly culprit: Culprit = { trail: [] }) {
    super(errno, culprit.isNamed && culprit.path ? `${culprit.path}: ${reason}` : reason);
  }

  /** As the failure of an output that reads the failed one, which is at `path`. */
  ofInput(path: string, index?: number): ModuleFailure {
    return new ModuleFailure(this.errno, this.reason, {
      trail: index === undefined ? [] : [index, ...this.culprit.trail],
      path: this.culprit.path ?? path,
      isNamed: true,
    });
  }
}

/** A module blames one of `count` files by a last line that begins like `Input 2 of 3: `. Further inputs come first, and are not named. */
export function culpritOf(stderr: Uint8Array, count: number, furtherCount = 0): Culprit {
  const lastLine = new TextDecoder().decode(stderr).trimEnd().split("\n").at(-1)!;
  const [, number, total] = /^Input ([1-9]\d*) of (\d+): /.exec(lastLine)?.map(Number) ?? [];
  const isOneOfSeveral = count - furtherCount > 1 && total === count && number > furtherCount &&
    number <= count;
  return { trail: isOneOfSeveral ? [number - furtherCount - 1] : [] };
}

/** A folder that was not granted does not exist for the module, so the module's own error would mislead. */
export function missingGrantHint({ name, grants, manifest }: Module): string {
  if (grants.length === manifest.capabilities.length) return "";
  return ` (which cannot see the files that it requests until you run "lux9 translator allow ${name}")`;
}
