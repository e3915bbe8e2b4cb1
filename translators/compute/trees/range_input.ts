import { createHash } from "node:crypto";
import { type MaybePromise, NineError, then } from "../../../9p/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import type { Member } from "../../listing/mod.ts";
import { concatenated, type Input, type Inputs } from "../inputs/input.ts";
import type { ComputedStat, Opened } from "../output.ts";

/** A member that is a range of a tree's input, or of a block. It holds `source` until it is closed. */
export async function rangeInput(
  source: Inputs,
  member: Member,
  { path, version, mtimeSec, readers }: Pick<Input, "path" | "version" | "mtimeSec" | "readers">,
): Promise<Input> {
  const at = member.at!;
  const size = member.size!;
  const whole = await concatenated(source.list);
  if (at + size > whole.size) {
    throw new NineError(
      "EIO",
      `${path} was listed at bytes ${at} to ${at + size}, but there are only ${whole.size}`,
    );
  }
  const verify = (index = 0): MaybePromise<void> =>
    index < source.list.length ? then(source.list[index].verify(), () => verify(index + 1)) : undefined;
  const hashes = source.list.map(({ hash }) => hash).join(" ");
  source.hold();
  return {
    path,
    hash: createHash("sha256").update(`lux9 range ${at} ${size} ${hashes}`).digest("hex"),
    isStamped: true,
    size,
    version,
    mtimeSec,
    readers,
    whole: () => undefined,
    read: (offset, into) => offset >= size ? 0 : whole.read(at + offset, into.subarray(0, size - offset)),
    verify,
    close: () => source.release(),
  };
}

/** An input as an open file. A read fails with ESTALE once the input has changed, so no reader gets a mix. */
export function openedInput(input: Input, stat: ComputedStat): Opened {
  return {
    look: () => stat,
    read(offset, into, call) {
      // The input may answer later, when `into` is no longer valid.
      const bytes = new Uint8Array(Math.max(0, Math.min(into.byteLength, input.size - offset)));
      if (bytes.byteLength === 0) return 0;
      const read = then(
        input.read(offset, bytes),
        (count) => then(input.verify(), () => bytes.subarray(0, count)),
      );
      if (read instanceof Promise) return orAborted(read, call.signal);
      into.set(read);
      return read.byteLength;
    },
    close: () => input.close(),
  };
}
