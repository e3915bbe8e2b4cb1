import { html, raw } from "hono/html";
import { type FileInfo, type Files, isEvicted } from "../client/files/mod.ts";
import { mediaType, sendFile } from "../http/mod.ts";

/** The same as the web UI's, so that both share the node's cache. A visitor cannot choose another. */
const PIPELINE = "thumbnail:size=320:quality=75";
/** Without a thumbnail, a picture of up to this size is sent itself. */
const TILE_BYTES_MAX = 2_000_000;

const STYLE = `
  body { max-width: 72rem }
  .gallery { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(11rem, 30%), 1fr)); gap: .25rem }
  .gallery img { display: block; width: 100%; aspect-ratio: 1; object-fit: cover; border-radius: .3rem; background: #8882 }
  .slide { display: none; position: fixed; inset: 0; grid-template: auto minmax(0, 1fr) / 100%; background: #000; color: #fff }
  .slide:target { display: grid }
  body:has(.slide:target) { overflow: hidden }
  main:has(.slide:target) > :not(.slide, h1) { visibility: hidden }
  .slide img { width: 100%; height: 100%; object-fit: scale-down }
  .slide p { display: flex; align-items: center; margin: 0 0 0 1rem }
  .slide span { flex: 1 }
  .slide a { padding: .75rem; color: inherit; text-decoration: none; white-space: nowrap }
  .slide [rel] { position: absolute; top: 47%; padding: .4rem 1rem; border-radius: .5rem; background: #000a; font-size: 2rem }
  .slide [rel=next] { right: 0 }`;

export const isPhoto = ({ name }: { name: string }): boolean =>
  /.\.(jpe?g|png|webp|gif|avif|bmp)$/i.test(name);

/** Tiles that open full screen. The URL's fragment chooses the slide, so the page needs no script. A hidden slide loads no picture. */
export function gallery(
  photos: readonly FileInfo[],
  urlOf: (name: string) => string,
): ReturnType<typeof html> {
  // deno-fmt-ignore
  const tiles = photos.map(({ name }, i) =>
    html`<a href="#photo-${i}"><img loading="lazy" src="${urlOf(name)}?thumbnail" alt="${name}"></a>`);
  // Close names no element, so the page stays where it was scrolled to.
  // deno-fmt-ignore
  const slides = photos.map(({ name }, i) => html`<div class="slide" id="photo-${i}">
    <p><span>${name}</span> <a href="${urlOf(name)}?download">Download</a> <a href="#all">Close</a></p>
    <img loading="lazy" src="${urlOf(name)}" alt="${name}">
    ${i > 0 && html`<a rel="prev" href="#photo-${i - 1}" aria-label="Previous">‹</a>`}
    ${i + 1 < photos.length && html`<a rel="next" href="#photo-${i + 1}" aria-label="Next">›</a>`}</div>`);
  // deno-fmt-ignore
  return html`<style>${raw(STYLE)}</style><div class="gallery">${tiles}</div>${slides}`;
}

/** Answers with a small copy of a photo. Without one, the tile shows the photo's name. */
export async function sendThumbnail(request: Request, files: Files, path: string): Promise<Response> {
  const { name, size } = await files.stat(path);
  // Scrolling through a gallery must not fetch every photo from a vault.
  if (!isPhoto({ name }) || await isEvicted(files.tree, path)) return new Response(null, { status: 404 });
  try {
    const bytes = await files.tree.readFile(`/x/${PIPELINE}${path}`, TILE_BYTES_MAX, request.signal);
    return new Response(bytes as Uint8Array<ArrayBuffer>, { headers: { "content-type": mediaType(name) } });
  } catch {
    // The translator does not read this type, or the node has no engine for translators.
    return size <= TILE_BYTES_MAX
      ? await sendFile(request, files, path)
      : new Response(null, { status: 404 });
  }
}
