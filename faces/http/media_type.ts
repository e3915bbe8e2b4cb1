import { getMimeType, mimes } from "hono/utils/mime";

const TEXT = "text/plain; charset=utf-8";
const TYPES = {
  ...mimes,
  // As a script or a style sheet, a user's file would pass the page's Content-Security-Policy.
  ...Object.fromEntries(
    "js mjs css ts fn log sh py c h rs go toml yaml yml ini conf".split(" ").map((end) => [end, TEXT]),
  ),
  md: "text/markdown; charset=utf-8",
  heic: "image/heic",
  mov: "video/quicktime",
  m4v: "video/mp4",
  mkv: "video/x-matroska",
  opus: "audio/ogg",
  m4a: "audio/mp4",
  ogg: "audio/ogg",
  flac: "audio/flac",
  wav: "audio/wav",
};

/** The Content-Type of a user's file, by its name. */
export function mediaType(name: string): string {
  return getMimeType(name, TYPES) ?? "application/octet-stream";
}
