import { NineError } from "../../../os/mod.ts";
import type { U64 } from "../../qid.ts";

/**
 * A request's effect, as far as it matters when the connection is lost before its answer:
 * - `same`: doing it twice is doing it once, as a read, or a write to a place in a file
 * - `once`: nobody can find out whether it was done, as an append, or a line for a control file
 * - the others change names, which tell by the file that they lead to: `file` is the qid.path of the one that is removed,
 *   moved or linked
 */
export type Unanswered =
  | { readonly does: "same" | "once" | "make" }
  | { readonly does: "remove" | "move" | "link"; readonly file: U64 };

/** Which files the names lead to now, by qid.path; undefined where none is there. */
export interface Found {
  /** The name that is removed or moved. */
  readonly old?: U64 | undefined;
  /** The name that is made, or moved or linked to. */
  readonly new?: U64 | undefined;
}

/** Which names to look at before anything is decided. */
export function namesToLookAt({ does }: Unanswered): readonly (keyof Found)[] {
  switch (does) {
    case "same":
    case "once":
      return [];
    case "remove":
      return ["old"];
    case "make":
    case "link":
      return ["new"];
    case "move":
      return ["old", "new"];
  }
}

/**
 * Decides after a reconnect whether an unanswered request is done or must be sent again. Throws if neither
 * is certain.
 *
 * 1. Nothing is done twice: what was done is not sent again.
 * 2. Another client's work is never reported as ours: an existing file may be theirs, and must not be given
 *    to a caller that asked for a new one.
 */
export function decide(request: Unanswered, found: Found): "done" | "again" {
  switch (request.does) {
    case "same":
      return "again";
    case "once":
      throw new NineError(
        "EIO",
        "The connection was lost before the answer: nobody knows whether it was done",
      );
    case "make":
      if (found.new === undefined) return "again";
      throw new NineError(
        "EEXIST",
        "The connection was lost before the answer, and the name is there now: by this request, or by somebody else's",
      );
    case "remove":
      return found.old === request.file ? "again" : "done";
    case "link":
      if (found.new === undefined) return "again";
      if (found.new === request.file) return "done";
      throw new NineError("EEXIST", "Another file has the name by now");
    case "move":
      // rename(2) of two names of one file leaves both.
      if (found.new === request.file) return "done";
      if (found.old === request.file) return "again";
      throw new NineError(
        "EIO",
        "The connection was lost before the answer, and neither name leads to the file now",
      );
  }
}
