import { type FileInfo, fileUrl } from "../base/api.ts";
import { type Child, div, h, span } from "../base/dom.ts";
import { sizeText, timeText, visible } from "../base/words.ts";
import { icon } from "../parts/icon.ts";
import { isPhoto, showThumbnail } from "./thumbnail.ts";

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
  if (isTile && isPhoto(entry)) showThumbnail(frame, entry);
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
    h("a", { href, title: name, ondragstart: !isFolder && ondragstart }, frame, span("name", name)),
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
