import { type FileInfo, fileUrl } from "../base/api.ts";
import { type Child, div, h, span } from "../base/dom.ts";
import { sizeText, timeText, visible } from "../base/words.ts";
import { fileName } from "../parts/file_name.ts";
import { icon } from "../parts/icon.ts";
import { extensionOf } from "../base/paths.ts";

/** No SVG: with a blob: address it would have the page's origin. */
const PHOTOS = /^(jpe?g|png|webp|gif|avif|bmp)$/;

export const isPhoto = ({ type, path }: FileInfo): boolean =>
  type === "file" && PHOTOS.test(extensionOf(path));

interface RowParts {
  readonly label: string;
  readonly href: string;
  readonly isTile: boolean;
  readonly isComputed: boolean;
  readonly checkbox: Child;
  readonly actions: Child;
}

/** One entry of a listing, as a row or as a tile. */
export function entryRow(
  entry: FileInfo,
  { label, href, isTile, isComputed, checkbox, actions }: RowParts,
): HTMLElement {
  const isFolder = entry.type === "directory";
  const frame = span("frame", icon(isFolder ? "files" : isComputed ? "compute" : "file"));
  if (isTile && isPhoto(entry)) {
    // While the node is out of reach, the tile keeps its icon.
    import("./thumbnail.ts").then(({ showThumbnail }) => showThumbnail(frame, entry), () => {});
  }
  function ondragstart({ dataTransfer }: DragEvent): void {
    // Chromium downloads the file to where it is dropped. Colons part the three fields.
    dataTransfer!.setData(
      "DownloadURL",
      `application/octet-stream:${entry.name.replaceAll(":", "_")}:${location.origin}${fileUrl(entry.path)}`,
    );
  }
  const name = visible(label);
  return h(
    "li",
    {},
    checkbox,
    h(
      "a",
      { href, title: name, "aria-label": name, ondragstart: !isFolder && ondragstart },
      frame,
      fileName(name, isTile ? 8 : 12),
    ),
    !isTile && [
      span(
        "facts muted",
        isComputed && span("tag wide", "computed"),
        span("size", !isFolder && entry.etag && sizeText(entry.size)),
        span("date", timeText(entry.modified)),
      ),
      div("actions", !isComputed && actions),
    ],
  );
}
