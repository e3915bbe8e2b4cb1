import prettyBytes from "pretty-bytes";
import { html } from "hono/html";
import type { FileInfo } from "../client/files/mod.ts";
import { plainPage, urlPath } from "../http/mod.ts";
import { gallery, isPhoto } from "./gallery.ts";

interface Listing {
  /** The link's own path on the host, without a slash at its end. */
  readonly top: string;
  /** The name of the shared folder. */
  readonly name: string;
  /** The names that lead from there to the folder that is shown. */
  readonly below: readonly string[];
  readonly entries: readonly FileInfo[];
  readonly next?: string;
  readonly expires: string;
}

/** A page without scripts. `html` escapes the names. */
export function listingPage({ top, name, below, entries, next, expires }: Listing): string {
  const urlOf = (names: readonly string[]) => `${top}/${urlPath(names.join("/"))}`;
  const trail = [name, ...below].map((step, depth) =>
    depth === below.length ? step : html`
      <a href="${urlOf(below.slice(0, depth))}">${step}</a> /
    `
  );
  const files = entries.filter(({ type }) => type === "file");
  const photos = files.filter(isPhoto);
  const isAlbum = photos.length > 0 && photos.length >= files.length / 2;
  const rows = entries.filter((entry) => !isAlbum || !photos.includes(entry)).map(({ name, type, size }) => {
    const url = urlOf([...below, name]);
    // deno-fmt-ignore
    return type === "directory"
      ? html`<li><a href="${url}/">${name}/</a></li>`
      : html`<li><a href="${url}">${name}</a> <span>${prettyBytes(size)}</span>
        <a href="${url}?download" aria-label="Download ${name}">Download</a></li>`;
  });
  // deno-fmt-ignore
  return plainPage(below.at(-1) ?? name, html`
    <h1>${trail}</h1>
    <p><a href="${urlOf(below)}?zip">Download all as zip</a></p>
    ${entries.length === 0 && html`<p>This folder is empty.</p>`}
    ${rows.length > 0 && html`<ul>${rows}</ul>`}
    ${isAlbum && gallery(photos, (name) => urlOf([...below, name]))}
    ${next && html`<p><a href="${urlOf(below)}?after=${encodeURIComponent(next)}">More files</a></p>`}
    <p>This link works until ${expires.slice(0, 16).replace("T", " ")} UTC.</p>`);
}
