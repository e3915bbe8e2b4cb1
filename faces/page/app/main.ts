/** Signs in, draws the frame, and shows the view that the address names: `#/VIEW/PATH?QUERY`. */
import { connection, get } from "./base/api.ts";
import { followChanges } from "./base/changes.ts";
import { div, fill, h, span } from "./base/dom.ts";
import { isWithin, link, nameOf } from "./base/paths.ts";
import { forgetAll } from "./base/seen.ts";
import { currentSession, type Session, signIn, signOut } from "./base/session.ts";
import { registerServiceWorker } from "./base/trusted.ts";
import { latest, mayLeave } from "./base/view.ts";
import { visible } from "./base/words.ts";
import {
  failure,
  heading,
  iconButton,
  lastingToast,
  linkButton,
  messageOf,
  toasts,
} from "./parts/controls.ts";
import { icon } from "./parts/icon.ts";
import * as files from "./views/files.ts";
import { signInForm } from "./views/sign_in.ts";

const VIEWS = [
  { name: "files", title: "Files", hasPath: true, load: () => files },
  { name: "time", title: "Time", hasPath: true, load: () => import("./views/time.ts") },
  { name: "conflicts", title: "Conflicts", hasPath: false, load: () => import("./views/conflicts.ts") },
  { name: "compute", title: "Compute", hasPath: true, load: () => import("./views/compute.ts") },
  { name: "mesh", title: "Mesh", hasPath: false, load: () => import("./views/mesh.ts") },
] as const;
const THEME = "lux9-theme";
const TICKET = "#ticket=";

const main = h("main");
const nav = h("nav", { "aria-label": "Views" });
const next = latest();
let scopes: Session["scopes"];
let home = "/";
/** The file or folder that the person looked at last. It goes along from view to view. */
let subject = "/";

document.documentElement.style.colorScheme = localStorage.getItem(THEME) ?? "";
addEventListener("unhandledrejection", (event) => {
  if (event.reason?.name === "AbortError") event.preventDefault();
  else lastingToast(messageOf(event.reason));
});
addEventListener("beforeunload", (event) => {
  if (document.querySelector("[data-unsaved], [data-uploading]")) event.preventDefault();
});
addEventListener("hashchange", ({ oldURL }) => {
  if (location.hash.startsWith(TICKET)) location.reload();
  else if (!mayLeave()) history.pushState(null, "", oldURL);
  else if (main.isConnected) route();
});
start().catch((thrown) => fill(document.body, signInForm(thrown)));

async function start(): Promise<void> {
  if (location.hash.startsWith(TICKET)) {
    const ticket = location.hash.slice(TICKET.length);
    history.replaceState(null, "", "./");
    await signIn(ticket);
  }
  const status = h("aside", { class: "offline", "aria-label": "Connection", "aria-live": "polite" });
  connection.addEventListener(
    "offline",
    () => status.textContent ||= "Offline. You see what was here when you last looked.",
  );
  connection.addEventListener("online", () => status.textContent = "");
  const session = await currentSession();
  if (!session) return fill(document.body, signInForm());
  connection.addEventListener("signedout", async () => {
    await forgetAll();
    if (!document.querySelector("[data-unsaved]")) return location.reload();
    lastingToast("Your session has ended. Sign in again in another tab, then save here.");
  });
  fill(document.body, frame(session), div("content", status, main), toasts);
  followChanges();
  ({ scopes } = session);
  const path = scopes?.[0]?.path ?? "/data";
  subject = home = await get("stat", { path }).then(() => path, () => "/");
  await route();
  registerServiceWorker();
}

function frame({ user }: Session): HTMLElement {
  return h(
    "header",
    {},
    h(
      "a",
      { class: "brand", href: "#" },
      h("img", { src: "app/icon.svg", alt: "", width: 30, height: 30 }),
      "Lux9",
    ),
    nav,
    div(
      "account",
      span("grow muted", visible(user)),
      iconButton("theme", "Switch between dark and light", switchTheme),
      iconButton("leave", "Sign out", () => {
        if (!mayLeave()) return;
        fill(document.body);
        return signOut();
      }),
    ),
  );
}

function switchTheme(): void {
  const { style } = document.documentElement;
  const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  const chosen = (style.colorScheme || system) === "dark" ? "light" : "dark";
  localStorage.setItem(THEME, style.colorScheme = chosen === system ? "" : chosen);
}

async function route(): Promise<void> {
  const signal = next();
  const [, name, written, query] = /^#\/(\w+)(\/[^?]*)?(?:\?(.*))?$/.exec(location.hash) ?? [];
  const chosen = VIEWS.find((view) => view.name === name) ?? VIEWS[0];
  for (const open of document.querySelectorAll("dialog")) open.close();
  // The old view stays in sight until the new one is ready, but takes no more clicks.
  main.inert = true;
  let content;
  try {
    const path = written ? decodeURIComponent(written).replace(/(?<=.)\/+$/, "") : home;
    drawLinks(chosen.name, chosen.hasPath ? path : subject);
    document.title = [chosen.hasPath && visible(nameOf(path)), chosen.title, "Lux9"].filter(Boolean).join(
      " · ",
    );
    const mayChange = path !== "/" && !isWithin(path, "/snap") &&
      (scopes?.some((scope) => scope.write && isWithin(path, scope.path)) ?? true);
    content = await (await chosen.load()).view({
      path,
      query: new URLSearchParams(query),
      mayChange,
      signal,
    });
  } catch (thrown) {
    content = [
      heading(
        chosen.title,
        "This cannot be shown",
        linkButton("files", "Back to your files", link("files", home)),
      ),
      failure(thrown),
    ];
  }
  if (signal.aborted) return;
  main.inert = false;
  fill(main, content);
  scrollTo(0, 0);
  // A screen reader says where the person is now.
  main.querySelector("h1")?.focus({ preventScroll: true });
}

function drawLinks(current: string, path: string): void {
  subject = path === "/" ? home : path;
  fill(
    nav,
    VIEWS.map(({ name, title, hasPath }) =>
      h(
        "a",
        { href: link(name, hasPath ? subject : "/"), "aria-current": name === current && "page" },
        icon(name),
        title,
      )
    ),
  );
}
