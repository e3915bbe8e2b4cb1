import { type ExchangePort, FRAME, FrameReader, packFrame } from "../volume/mod.ts";
import type { ExchangeEvent, ExchangeRequest } from "../copies/exchange_messages.ts";

const READ_BYTES = 65_536;

/**
 * Relays an exchange between two replicas, for tests, and returns each side's final report. `cutAfter` cuts
 * the connection after that many messages.
 */
export async function carry(
  a: ExchangePort,
  b: ExchangePort,
  { request = {}, other = request, cutAfter = Infinity }: {
    request?: Partial<ExchangeRequest>;
    /** The request for the second replica, if it differs. */
    other?: Partial<ExchangeRequest>;
    cutAfter?: number;
  } = {},
): Promise<{ a: ExchangeEvent; b: ExchangeEvent }> {
  let messages = 0;
  const events: ExchangeEvent[] = [];
  for (const [end, wanted] of [[a, request], [b, other]] as const) {
    const payload = new TextEncoder().encode(JSON.stringify({ do: "sync", ...wanted }));
    await end.write(packFrame({ kind: FRAME.word, payload }));
  }
  const pump = async (from: ExchangePort, to: ExchangePort, side: number) => {
    const reader = new FrameReader();
    for (;;) {
      const bytes = await from.read(READ_BYTES, new AbortController().signal);
      if (bytes.byteLength === 0) return;
      for (const frame of reader.add(bytes)) {
        if (frame.kind === FRAME.word) {
          events[side] = JSON.parse(new TextDecoder().decode(frame.payload));
          // The other side would wait for its answer for ever.
          if (request.do === "rejoin" && "failed" in events[side]) to.close();
        } else if (++messages <= cutAfter) {
          try {
            await to.write(packFrame(frame));
          } catch {
            // The other side has ended.
          }
        } else {
          a.close();
          b.close();
          return;
        }
      }
    }
  };
  await Promise.all([pump(a, b, 0), pump(b, a, 1)]);
  a.close();
  b.close();
  return { a: events[0], b: events[1] };
}
