/** The text that a browser shows if it cannot load the page's scripts. They replace it when they run. */
import { createHash } from "node:crypto";
import { html, raw } from "hono/html";

/** Where the style sheets load, the address is right, and style.css delays the text by setting `--patience`. */
const STYLE = `
  .start-failure { max-width: 40rem; margin: 2rem auto; padding: 0 1rem; font: 1rem/1.5 system-ui, sans-serif;
    overflow-wrap: anywhere; animation: start-failure var(--patience, 0s) }
  .start-failure li { margin: .75rem 0 }
  @keyframes start-failure { from, to { visibility: hidden } }`;

/** Allows that style in a Content-Security-Policy. */
export const STYLE_SOURCE = `'sha256-${createHash("sha256").update(STYLE).digest("base64")}'`;

/** `address` is where the node takes the browser to be. */
export function startFailure(address: string): string {
  // deno-fmt-ignore
  return String(html`<style>${raw(STYLE)}</style><div class="start-failure" role="main">
    <h1>Lux9 has not loaded</h1>
    <p>This node expects to be opened at <strong>${address}</strong>. If your address bar shows something else, the node's
    listener (<code>--http</code>, or <code>http</code> in lux9.yaml) does not match your proxy:</p>
    <ul>
      <li><strong>Another port?</strong> The proxy leaves it out of the Host header. Add it to the listener's name, as
        <code>name=HOST:PORT</code>.</li>
      <li><strong>Another host?</strong> Add <code>,behind-proxy,name=HOST</code> to the listener.</li>
      <li><strong>Another path?</strong> Add <code>,path=/PATH</code> to the listener.</li>
    </ul>
    <p>If the address is the same, reload, and check that the proxy forwards everything below <code>app/</code>.</p></div>`);
}
