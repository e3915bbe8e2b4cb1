import { parseDuration, parseSize } from "../../lib/amounts.ts";
import { replaceScalars } from "../../lib/yaml/mod.ts";

const PORTABLE_SIZE = /^\d{1,12}\s*(B|KiB|MiB|GiB)?$/;
const PORTABLE_TIME = /^\d{1,9}(\.\d{1,3})?\s*(ms|s|min)$/;

/** A valid `manifest.yaml`, with its limits in spellings that nodes of the third release read. */
export function portableManifest(text: string): string {
  return replaceScalars(text, ([section, key], written) => {
    if (section !== "limits" || typeof written !== "string") return undefined;
    if (key !== "time") return PORTABLE_SIZE.test(written) ? undefined : parseSize(written);
    return PORTABLE_TIME.test(written) ? undefined : `${Math.round(parseDuration(written))}ms`;
  });
}
