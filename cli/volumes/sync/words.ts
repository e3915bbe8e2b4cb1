import type { Ending, Summary } from "../../../state/sync/mod.ts";
import type { ExchangeEvent, LackingFiles } from "../../../state/worker/mod.ts";
import { visible } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";

const NONE = { records: 0, recordBytes: 0, chunks: 0, chunkBytes: 0, messages: 0, bytes: 0 };
/** An exchange that was not needed. */
export const NOTHING: Summary = {
  sent: NONE,
  received: NONE,
  toSend: 0,
  toReceive: 0,
  refused: [],
  refusedByPeer: [],
  absent: 0,
  putOff: 0,
};
export const NOTHING_TO_SEND = "0 records to send, 0 to receive";

/** Describes the changes sent and received. */
export function movedText({ sent, received }: Summary): string {
  if (sent.records + received.records + sent.chunks + received.chunks === 0) return "nothing to exchange";
  const text = ({ records, chunks, recordBytes, chunkBytes }: Summary["sent"]) =>
    `${counted(records, "record")} and ${counted(chunks, "chunk")} (${bytesText(recordBytes + chunkBytes)})`;
  return `${text(sent)} sent, ${text(received)} received`;
}

/** Describes the progress of an exchange. */
export function progressText(progress: Extract<ExchangeEvent, { progress: unknown }>["progress"]): string {
  return "bytes" in progress ? `${bytesText(progress.bytes)} of a replica's state` : movedText(progress);
}

/** Describes the contents that are still missing after an exchange. */
export function absentText({ absent }: Summary): string {
  return `${counted(absent, "piece")} of contents ${
    absent === 1 ? "is" : "are"
  } missing here and on the other replica: ` +
    "sync with a replica that has them. Until then, files that need them cannot be read in full";
}

/** Describes the contents that a clone lacks because its source did not have them. */
export function lackingText({ count, paths }: LackingFiles, damaged: number): string {
  const names = paths.map(visible).join(", ") + (count > paths.length ? ", …" : "");
  const why = damaged > 0 ? ` (${counted(damaged, "chunk")} arrived damaged)` : "";
  return `The other replica could not send all contents of ${
    counted(count, "file")
  }${why}: ${names}. The new replica has everything else. To get the rest, run lux9 sync with a replica that has it, or lux9 vault add with the vault of one with a cache limit`;
}

/** Why an exchange ended before all was done, and what to do. */
export function endingText(ending: Ending | undefined): string {
  switch (ending?.kind) {
    case undefined:
    case "cut":
      return "the exchange was interrupted: run it again to continue";
    case "done":
      return "done";
    case "fork":
      return `two replicas have the same identity, ${ending.author}, and differ from record ${ending.number} on`;
    case "older":
      return ending.whose === "mine"
        ? "this replica lacks records of its own that the other replica has"
        : "the other replica lacks records of its own that this replica has";
    case "gone":
      return ending.whose === "mine"
        ? "the other replica has deleted records that this replica lacks: this replica was offline for too long"
        : "this replica has deleted records that the other replica lacks: the other replica was offline for too long";
    case "refused":
      return `${
        ending.by === "us" ? "this replica" : "the other replica"
      } stopped the exchange: ${ending.reason}`;
  }
}
