import { z } from "zod";
import { NineError } from "../../9p/mod.ts";
import type { Stream } from "../../servers/ctl/mod.ts";
import { OFFER, type Offers } from "./offers.ts";

const LINE = z.union([
  z.strictObject({ offer: OFFER }),
  z.strictObject({ keep: z.literal(true) }),
  z.strictObject({ withdraw: OFFER.pick({ node: true, job: true }) }),
]);

/** A line of `/cpu.ctl`, as JSON. */
export type OfferLine = z.infer<typeof LINE>;

/** An open `/cpu.ctl`. Its offers end when it is closed, unless `keep` was written. A read lists all offers of the node. */
export function offerControl(loading: Promise<Offers>): Stream {
  const tickets: string[] = [];
  let isClosed = false;
  let unread: Uint8Array | undefined;
  return {
    async command(text) {
      const offers = await loading;
      const line = parseLine(text);
      if ("withdraw" in line) return await offers.withdrawJob(line.withdraw.node, line.withdraw.job);
      if ("keep" in line) return await offers.keep(tickets);
      await offers.add(line.offer);
      tickets.push(line.offer.ticket);
      if (isClosed) offers.release(tickets);
    },
    async read(max) {
      const lines = (await loading).all.map(({ ticket: _, ...offer }) => `${JSON.stringify(offer)}\n`);
      const bytes = unread ?? new TextEncoder().encode(lines.join(""));
      unread = bytes.subarray(max);
      return bytes.subarray(0, max);
    },
    close() {
      isClosed = true;
      void loading.then((offers) => offers.release(tickets));
    },
  };
}

function parseLine(text: string): OfferLine {
  try {
    return LINE.parse(JSON.parse(text));
  } catch {
    throw new NineError(
      "EINVAL",
      'Write {"offer":{node,job,ticket,path,write,inode?}}, {"keep":true} or {"withdraw":{node,job}}',
    );
  }
}
