/** Signs in, draws the frame, and shows the view that the address names: `#/VIEW/PATH?QUERY`. */
import { connection, hasStatus, SESSION_ENDED, startWatchdog } from "./base/api.ts";
import { followChanges } from "./base/changes.ts";
import { div, fill, h, span } from "./base/dom.ts";
import { arrive, enter } from "./base/history.ts";
import { readOverview } from "./base/overview.ts";
import { isWithin, link, nameOf } from "./base/paths.ts";
import { onlyFolder, readPlaces } from "./base/places.ts";
import { currentSession, forgetSession, type Session, signIn, signOut } from "./session.ts";
import { registerServiceWorker } from "./base/trusted.ts";
import { latest, mayLeave, type View } from "./base/view.ts";
import { visible } from "./base/words.ts";
import { forgetCopies, forgetPinned, pinningUsers } from "./offline/users.ts";
import {
  failure,
  failureToast,
  heading,
  iconButton,
  linkButton,
  messageOf,
  toasts,
} from "./parts/controls.ts";
import { type Destination, drawNavigation, nav } from "./parts/navigation.ts";
import * as files from "./views/files.ts";
import { signInForm } from "./sign_in.ts";

interface ViewRow extends Destination {
  /** Who finds it in the navigation, if not everybody. */
  readonly listedFor?: "owner" | "nobody";
  load(): Promise<{ view: View }>;
}

/** In the order of the navigation. A name is part of the view's address, so it stays when the title changes. */
const VIEWS: readonly ViewRow[] = [
  { name: "overview", title: "Overview", listedFor: "owner", load: () => import("./views/overview.ts") },
  { name: "files", title: "Files", hasPath: true, load: () => Promise.resolve(files) },
  { name: "time", title: "History", hasPath: true, load: () => import("./views/time.ts") },
  { name: "conflicts", title: "Conflicts", load: () => import("./views/conflicts.ts") },
  {
    name: "setup",
    title: "Set up",
    group: "Share and sync",
    listedFor: "owner",
    load: () => import("./setup/view.ts"),
  },
  { name: "links", title: "Links", group: "Share and sync", load: () => import("./views/links.ts") },
  { name: "mesh", title: "Mesh", group: "Share and sync", load: () => import("./views/mesh.ts") },
  { name: "devices", title: "Devices", group: "Share and sync", load: () => import("./views/devices.ts") },
  { name: "pinned", title: "Offline", group: "Share and sync", load: () => import("./views/pinned.ts") },
  {
    name: "advice",
    title: "Advice",
    group: "Tools",
    listedFor: "owner",
    load: () => import("./views/advice.ts"),
  },
  {
    name: "compute",
    title: "Compute",
    group: "Tools",
    hasPath: true,
    load: () => import("./views/compute.ts"),
  },
  {
    name: "servers",
    title: "Servers",
    group: "Tools",
    listedFor: "owner",
    load: () => import("./views/servers.ts"),
  },
  { name: "ask", title: "Ask Lux9", group: "Tools", load: () => import("./views/ask.ts") },
  { name: "search", title: "Search", listedFor: "nobody", load: () => import("./views/search.ts") },
  { name: "more", title: "More", listedFor: "nobody", load: () => import("./views/more.ts") },
];
const THEME = "lux9-theme";
const TICKET = "#ticket=";

const main = h("main");
const next = latest();
let session: Session;
let placesRead: Promise<unknown> | undefined;
/** The file or folder that the person looked at last. It goes along from view to view. */
let subject: string | undefined;
/** The view could not be shown for lack of the node. */
let awaitsNode = false;

document.documentElement.style.colorScheme = localStorage.getItem(THEME) ?? "";
addEventListener("unhandledrejection", (event) => {
  // An ended session has its own message.
  if (event.reason?.name === "AbortError" || hasStatus(event.reason, 401)) event.preventDefault();
  else failureToast(messageOf(event.reason));
});
addEventListener("beforeunload", (event) => {
  if (document.querySelector("[data-unsaved], [data-working]")) event.preventDefault();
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
  const status = connectionStatus();
  // With pinned folders, a node that does not answer must not hold up the start.
  if (pinningUsers().length > 0) startWatchdog();
  const signedIn = await currentSession();
  if (!signedIn) return fill(document.body, signInForm());
  session = signedIn;
  connection.addEventListener("signedout", async () => {
    await forgetSession();
    if (!document.querySelector("[data-unsaved]")) return location.reload();
    failureToast(SESSION_ENDED);
  });
  await forgetCopies(session.user);
  if (pinningUsers().includes(session.user)) (await import("./offline/pinned.ts")).pinnedOf(session.user);
  fill(document.body, frame(), div("content", status, main), toasts);
  followChanges();
  await route();
  registerServiceWorker();
  if (!navigator.serviceWorker) files.preload().catch(() => {});
  // The views work without the numbers beside their names.
  import("./parts/badges.ts").then(({ followBadges }) => followBadges(session.isOwner), () => {});
}

function connectionStatus(): HTMLElement {
  const status = h("aside", { class: "offline", "aria-label": "Connection", "aria-live": "polite" });
  connection.addEventListener("offline", () => {
    status.textContent ||= pinningUsers().length > 0
      ? "Offline. Edits in offline folders wait here until the node is back."
      : "Offline. You see what was here when you last looked.";
  });
  connection.addEventListener("online", () => {
    status.textContent = "";
    if (awaitsNode) route();
  });
  return status;
}

function searchField(): HTMLElement {
  const input = h("input", {
    type: "search",
    maxlength: 255,
    required: true,
    placeholder: "Search files",
    "aria-label": "Search files",
    title: "A part of a name, or a pattern such as *.pdf",
    enterkeyhint: "search",
    autocapitalize: "off",
  });
  addEventListener("hashchange", () => {
    if (!location.hash.startsWith(link("search"))) input.value = "";
  });
  function onsubmit(event: Event): void {
    event.preventDefault();
    if (input.value.trim() === "") return;
    location.hash = `${link("search")}?${new URLSearchParams({ for: input.value })}`;
  }
  return h("form", { class: "search", role: "search", onsubmit }, input);
}

function frame(): HTMLElement {
  return h(
    "header",
    {},
    h(
      "a",
      { class: "brand", href: "#" },
      h("img", { src: "app/icon.svg", alt: "", width: 30, height: 30 }),
      "Lux9",
    ),
    searchField(),
    nav,
    div(
      "account",
      span("grow muted", visible(session.user)),
      iconButton("theme", "Switch between dark and light", switchTheme),
      iconButton("leave", "Sign out", async () => {
        if (!mayLeave() || !await forgetPinned(session.user)) return;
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
  const spot = enter();
  const [, name, written, query] = /^#\/(\w+)(\/[^?]*)?(?:\?(.*))?$/.exec(location.hash) ?? [];
  // Without the list of folders, the view starts at the top of the tree, and reports what is wrong.
  if (!written || !placesRead) placesRead = readPlaces().catch(() => {});
  const overview = !name && session.isOwner && await readOverview(signal).catch(() => undefined);
  await placesRead;
  if (signal.aborted) return;
  // A node without folders, other nodes and vaults has only its verdict to show, above its files.
  const hasStages = overview && overview.lines.some(({ kind }) => /folder|node|vault/.test(kind));
  const chosen = VIEWS.find((view) => view.name === name) ?? VIEWS[hasStages ? 0 : 1];
  for (const open of document.querySelectorAll("dialog")) open.close();
  // The old view stays in sight until the new one is ready, but takes no more clicks.
  main.inert = true;
  awaitsNode = false;
  let content;
  try {
    const path = written ? decodeURIComponent(written).replace(/(?<=.)\/+$/, "") : onlyFolder() ?? "/";
    const needsFolder = chosen.hasPath && !written && onlyFolder() === undefined;
    drawLinks(chosen.name, chosen.hasPath ? path : subject);
    document.title = [chosen.hasPath && visible(nameOf(path)), chosen.title, "Lux9"].filter(Boolean).join(
      " · ",
    );
    const mayChange = path !== "/" && !isWithin(path, "/snap") && !isWithin(path, "/restore-points") &&
      (session.scopes?.some((scope) => scope.write && isWithin(path, scope.path)) ?? true);
    content = needsFolder
      ? (await import("./views/places.ts")).placeList(chosen, signal)
      : await (await chosen.load()).view({
        path,
        query: new URLSearchParams(query),
        user: session.user,
        isOwner: session.isOwner,
        mayChange,
        isReturn: spot !== undefined,
        signal,
      });
  } catch (thrown) {
    awaitsNode = !signal.aborted && hasStatus(thrown, 0);
    content = [
      heading(
        chosen.title,
        "This cannot be shown",
        linkButton("files", "Back to your files", "#/files"),
        awaitsNode && pinningUsers().length > 0 && linkButton("pinned", "Offline folders", link("pinned")),
      ),
      failure(thrown),
    ];
  }
  if (signal.aborted) return;
  main.inert = false;
  fill(
    main,
    overview && !hasStages && h("a", { class: "banner", href: link("overview") }, overview.verdict),
    content,
  );
  arrive(main, spot);
}

function drawLinks(current: string, path: string | undefined): void {
  subject = path === "/" ? undefined : path;
  const listed = VIEWS.filter(({ listedFor }) => !listedFor || listedFor === "owner" && session.isOwner);
  drawNavigation(listed, current, subject);
}
