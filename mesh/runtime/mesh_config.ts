import type { TpmPin } from "../membership/mod.ts";

/** The key `mesh` of lux9.yaml. */
export interface MeshConfig {
  readonly listen?: readonly string[];
  readonly announce?: readonly string[];
  readonly relay?: boolean;
  readonly discover?: boolean;
  readonly bytesPerSecond?: number;
  readonly limitLan?: boolean;
  readonly tpm?: string;
}

/** The pin of the configured TPM, if there is one. Throws if that gives no quote. */
export async function pinOf({ tpm }: MeshConfig = {}): Promise<TpmPin | undefined> {
  if (tpm === undefined) return undefined;
  const { quoteOf }: typeof import("../attestation/tpm/mod.ts") = await import(
    import.meta.resolve("../attestation/tpm/mod.ts")
  );
  const { key, pcrs } = await quoteOf(tpm, new Uint8Array());
  // machine/layout.ts defines the variable.
  return { key, pcrs, ...Deno.env.has("LUX9_MEASURED") && { servers: [] } };
}
