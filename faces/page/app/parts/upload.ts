import { ApiError, type FileInfo, fileUrl, get, hasStatus, post } from "../base/api.ts";
import { div, h, span } from "../base/dom.ts";
import { join } from "../base/paths.ts";
import { plural, visible } from "../base/words.ts";
import { iconButton, lastingToast, messageOf, toast, toasts } from "./controls.ts";
import { dialog } from "./dialog.ts";

/** A file, or a folder, by its path below the target. */
interface Item {
  readonly name: string;
  readonly file?: File;
}

/** To be called during the drop event, after which the browser empties `transfer`. */
export async function droppedItems(transfer: DataTransfer): Promise<Item[]> {
  const entries = [...transfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  if (entries.length === 0) return [...transfer.files].map((file) => ({ name: file.name, file }));
  const items: Item[] = [];
  for (const entry of entries) {
    const name = entry.fullPath.slice(1);
    if (entry.isFile) {
      items.push({
        name,
        file: await new Promise((done, fail) => (entry as FileSystemFileEntry).file(done, fail)),
      });
      continue;
    }
    items.push({ name });
    const reader = (entry as FileSystemDirectoryEntry).createReader();
    for (;;) {
      const some = await new Promise<FileSystemEntry[]>((done, fail) => reader.readEntries(done, fail));
      if (some.length === 0) break;
      entries.push(...some);
    }
  }
  return items;
}

/** Uploads with progress, and asks before it replaces a file. It goes on while the person looks at other views. */
export async function upload(folder: string, items: readonly Item[]): Promise<void> {
  const cancel = new AbortController();
  const label = span("");
  const bar = h("progress", {
    "aria-label": "Upload",
    value: 0,
    max: items.reduce((sum, { file }) => sum + (file?.size ?? 0), 0),
  });
  const shown = h(
    "div",
    { class: "toast", "data-uploading": true, "aria-live": "off" },
    div("grow", label, bar),
    iconButton("close", "Cancel the upload", () => cancel.abort()),
  );
  toasts.append(shown);
  let [count, sentBytes, replacesAll] = [0, 0, false];
  const mayReplace = (name: string) =>
    replacesAll || dialog(`Replace ${visible(name)}?`, h("p", {}, "A file of this name is already here."), {
      Replace() {},
      ...items.length > 1 && { "Replace all": () => replacesAll = true },
    });
  try {
    for (const { name, file } of items) {
      cancel.signal.throwIfAborted();
      const path = join(folder, name);
      label.textContent = visible(name);
      if (!file) {
        await post("mkdir", { path, parents: true });
        continue;
      }
      const old = await get<FileInfo>("stat", { path }, cancel.signal).catch((thrown) =>
        hasStatus(thrown, 404) ? undefined : Promise.reject(thrown)
      );
      if (!old || await mayReplace(name)) {
        await put(path, file, old?.etag, cancel.signal, (bytes) => bar.value = sentBytes + bytes);
        count++;
      }
      sentBytes += file.size;
    }
    toast(`Uploaded ${plural(count, "file")}`);
  } catch (thrown) {
    lastingToast(
      `The upload stopped at ${label.textContent}, after ${plural(count, "file")}. `,
      !cancel.signal.aborted && messageOf(thrown),
    );
  } finally {
    shown.remove();
  }
}

/** `fetch` reports no progress of an upload. */
function put(
  path: string,
  file: File,
  etag: string | undefined,
  signal: AbortSignal,
  onSent: (bytes: number) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const xhr = new XMLHttpRequest();
    xhr.open(
      "PUT",
      `${fileUrl(path)}?${new URLSearchParams({ modified: new Date(file.lastModified).toISOString() })}`,
    );
    xhr.responseType = "json";
    xhr.setRequestHeader(etag ? "If-Match" : "If-None-Match", etag ?? "*");
    xhr.upload.onprogress = ({ loaded }) => onSent(loaded);
    xhr.onloadend = () =>
      xhr.status >= 200 && xhr.status < 300
        ? resolve()
        : reject(new ApiError(xhr.status, xhr.response?.message ?? "The connection was lost"));
    signal.onabort = () => xhr.abort();
    xhr.send(file);
  });
}
