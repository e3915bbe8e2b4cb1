import { visible } from "../base/output.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import type { VolumeStatus } from "../../services/mesh/mod.ts";

/** The transfers of a shared volume that are running, for `lux9 mesh status`. */
export function transferRows({ name, here }: VolumeStatus): string[][] {
  return (here?.transfers ?? []).flatMap(({ node, received, sent }) =>
    ([["receiving from", received], ["sending to", sent]] as const).flatMap(([way, flow]) =>
      flow.bytesSoFar === undefined ? [] : [[
        visible(name),
        visible(`${way} ${node}`),
        `${bytesText(flow.bytesSoFar)} so far, ${bytesText(flow.bytesPerSecond)}/s`,
      ]]
    )
  );
}
