import { z } from "zod";
import { readStateFile } from "../../lib/io/state_file.ts";
import type { MetadataHealth } from "./health.ts";

/** The text of a piece of TUF metadata, read as the time at which it expires. */
const EXPIRY = z.string().transform((text) => Date.parse(JSON.parse(text).signed.expires)).pipe(z.number());

/** A publisher's record of its last signing. */
const SIGNED = z.object({ roots: z.array(EXPIRY).min(1), signedMs: z.number(), validMs: z.number() })
  .transform(({ roots, signedMs, validMs }) => firstToExpire(roots.at(-1)!, signedMs + validMs));

/** The newest metadata that a node has verified. */
const TRUSTED = z.object({ root: EXPIRY, timestamp: EXPIRY })
  .transform(({ root, timestamp }) => firstToExpire(root, timestamp));

/**
 * When the repositories that a home publishes or follows expire. It reads the records that `node/releases/repository` keeps
 * in the home, since verifying a repository would load the TUF client, and might fetch from other nodes.
 * `publisher` is the other node that shares the releases, if there is one.
 */
export async function metadataOf(
  home: string,
  takesUpdates: boolean,
  publisher?: string,
): Promise<MetadataHealth[]> {
  const found: MetadataHealth[] = [];
  // A former publisher still has its last record.
  const signed = publisher === undefined
    ? await readStateFile(`${home}/release/keys/signed.json`, SIGNED)
    : undefined;
  const trusted = takesUpdates
    ? await readStateFile(`${home}/release/trust/trusted.json`, TRUSTED)
    : undefined;
  const release = signed ?? trusted;
  if (release) found.push({ kind: "release", ...release, publisher });
  const registry = await readStateFile(`${home}/registry/keys/signed.json`, SIGNED);
  if (registry) found.push({ kind: "registry", ...registry });
  return found;
}

function firstToExpire(rootMs: number, signatureMs: number): Pick<MetadataHealth, "expiresMs" | "isRoot"> {
  return { expiresMs: Math.min(rootMs, signatureMs), isRoot: rootMs <= signatureMs };
}
