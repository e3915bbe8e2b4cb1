import { createHash } from "node:crypto";
import { z } from "zod";
import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";

const FORMAT = 1;
const LINE_BYTES_MAX = 1024;

const FIELDS = z.object({
  /** New with each write. So no ETag comes twice, and a writer recognises a write whose reply it lost. */
  nonce: z.string(),
  /** The head's name, `SERIAL-CHECKSUM`. */
  name: z.string().regex(/^\d{12}-[0-9a-f]{32}$/).optional(),
  /** The home that wrote last, and the end of its lease by the provider's clock. */
  writer: z.string(),
  untilMs: z.number(),
  isSingleWriter: z.boolean().optional(),
  /** The object that lists the objects to delete, and since when. */
  trash: z.object({ key: z.string().regex(/^trash-[0-9a-f-]{36}$/), sinceMs: z.number() }).optional(),
});

/** The only object of a volume in a bucket that changes: a line of JSON, and then the sealed head. */
export type State = z.infer<typeof FIELDS> & { readonly head: Uint8Array };

export function packState({ head, ...fields }: State): Uint8Array {
  return concatenate([new TextEncoder().encode(`${JSON.stringify({ format: FORMAT, ...fields })}\n`), head]);
}

/** Undefined if the object is damaged. Throws EPROTO for a later format. */
export function unpackState(bytes: Uint8Array): State | undefined {
  const end = bytes.subarray(0, LINE_BYTES_MAX).indexOf(0x0a) + 1;
  let json;
  try {
    json = JSON.parse(new TextDecoder().decode(bytes.subarray(0, end)));
  } catch {
    return undefined;
  }
  if (typeof json?.format === "number" && json.format > FORMAT) {
    throw new NineError(
      "EPROTO",
      `The bucket has format ${json.format}, and this program reads ${FORMAT}: upgrade lux9`,
    );
  }
  const fields = FIELDS.safeParse(json).data;
  const head = bytes.slice(end);
  const isWhole = fields?.name?.endsWith(createHash("sha256").update(head).digest("hex").slice(0, 32)) ??
    head.length === 0;
  return fields && isWhole ? { ...fields, head } : undefined;
}
