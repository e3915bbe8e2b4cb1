import { type FileInfo, fileUrl, hasStatus, request, runUrl } from "../base/api.ts";
import { h } from "../base/dom.ts";
import { extensionOf } from "../base/paths.ts";

/** The types that the translator `thumbnail` reads. */
const SHRUNK = /^(jpe?g|png|webp)$/;
const PIPELINE = "thumbnail:size=320:quality=75";
/** Without a thumbnail, a picture of up to this size is shown itself. */
const WHOLE_BYTES_MAX = 2_000_000;
/** A browser has six connections to a node, and clicks must not wait behind pictures. */
const AT_ONCE = 3;
const KEPT_MAX = 2000;
/** In a faster scroll, a tile has left the screen before its picture comes. Loads wait until it slows down. */
const FLICK_PX_PER_MS = 1;
const CALM_MS = 100;

/** Addresses of blobs, by version. An empty one marks a file that has no thumbnail. */
const kept = new Map<string, string>();
const waiting = new Map<HTMLElement, FileInfo>();
let running = 0;
let scrolled = { y: 0, ms: 0 };
let flick: ReturnType<typeof setTimeout> | undefined;

addEventListener("scroll", ({ timeStamp }) => {
  const isFast = Math.abs(scrollY - scrolled.y) > FLICK_PX_PER_MS * (timeStamp - scrolled.ms);
  scrolled = { y: scrollY, ms: timeStamp };
  if (!isFast) return;
  clearTimeout(flick);
  flick = setTimeout(() => {
    flick = undefined;
    startLoads();
  }, CALM_MS);
});

/** Replaces the contents of `frame` with the file's thumbnail, unless the frame has left the document by its turn. */
export function showThumbnail(frame: HTMLElement, file: FileInfo): void {
  const src = kept.get(versionOf(file));
  if (src !== undefined) return place(frame, src);
  if (waiting.size === 0) queueMicrotask(startLoads);
  waiting.set(frame, file);
}

const versionOf = ({ path, etag }: FileInfo): string => `${etag} ${path}`;

function startLoads(): void {
  for (const frame of waiting.keys()) if (!frame.isConnected) waiting.delete(frame);
  while (flick === undefined && running < AT_ONCE && waiting.size > 0) {
    const all = [...waiting];
    const [frame, file] = all.find(([frame]) => isOnScreen(frame)) ?? all[0];
    waiting.delete(frame);
    running++;
    // A node that is out of reach leaves the icon, and so does a file that has left its cache.
    load(file).then((src) => place(frame, src), () => {}).finally(() => {
      running--;
      startLoads();
    });
  }
}

function isOnScreen(frame: HTMLElement): boolean {
  const { top, bottom } = frame.getBoundingClientRect();
  return bottom > 0 && top < innerHeight;
}

async function load(file: FileInfo): Promise<string> {
  const extension = extensionOf(file.path);
  const bytesAt = (url: string) =>
    request(url).then(
      (response) => response.arrayBuffer(),
      (thrown) => hasStatus(thrown, 0) || hasStatus(thrown, 409) ? Promise.reject(thrown) : undefined,
    );
  const bytes = SHRUNK.test(extension) && await bytesAt(`${runUrl(PIPELINE, file.path)}&fetch=false`) ||
    file.size <= WHOLE_BYTES_MAX && await bytesAt(`${fileUrl(file.path)}?fetch=false`);
  const src = bytes ? URL.createObjectURL(new Blob([bytes], { type: `image/${extension}` })) : "";
  kept.set(versionOf(file), src);
  if (kept.size > KEPT_MAX) {
    const [[version, oldest]] = kept;
    URL.revokeObjectURL(oldest);
    kept.delete(version);
  }
  return src;
}

function place(frame: HTMLElement, src: string): void {
  if (!src) return;
  const before = [...frame.childNodes];
  const onerror = () => frame.replaceChildren(...before);
  frame.replaceChildren(h("img", { src, alt: "", decoding: "async", draggable: "false", onerror }));
}
