import { html, raw } from "hono/html";

const STYLE = `
  :root { color-scheme: light dark; background: Canvas; font: 1rem/1.5 system-ui, sans-serif }
  body { max-width: 45rem; margin: 2rem auto; padding: 0 1rem; overflow-wrap: anywhere }
  h1 { font-size: 1.4rem }
  a { color: light-dark(#8a4d00, #ffc55c) }
  ul { padding: 0 }
  li { display: flex; gap: 1rem; padding: .6rem 0; border-top: 1px solid #8885 }
  li > :first-child { flex: 1 }
  li > :not(:first-child) { white-space: nowrap }`;

/** A page for visitors without a token. `body` comes from Hono's `html`, which escapes text. */
export function plainPage(title: string, body: ReturnType<typeof html>): string {
  // deno-fmt-ignore
  return String(html`<!doctype html><html lang="en"><meta charset="utf-8">
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <title>${title}</title><style>${raw(STYLE)}</style><main>${body}</main></html>`);
}

/** A refusal that a person reads in a browser. */
export function noticePage(status: number, text: string): Response {
  // deno-fmt-ignore
  const page = plainPage("Lux9", html`<h1>${text}</h1>`);
  return new Response(page, { status, headers: { "content-type": "text/html; charset=utf-8" } });
}
