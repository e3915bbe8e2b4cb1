import { apiUrl, get, post, request } from "../base/api.ts";
import { poll } from "../base/changes.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import type { View } from "../base/view.ts";
import { plural, timeText, visible } from "../base/words.ts";
import { button, copyable, field, heading, toast } from "../parts/controls.ts";
import { dialog } from "../parts/dialog.ts";
import { icon } from "../parts/icon.ts";

interface Device {
  readonly id: string;
  readonly kind: string;
  readonly name?: string;
  readonly browser?: string;
  readonly user?: string;
  readonly scopes?: readonly string[];
  readonly used?: string;
  readonly expires?: string;
  readonly isCurrent: boolean;
  readonly hasEnded: boolean;
  readonly dependents: readonly { readonly id: string; readonly kind: string; readonly name: string }[];
  readonly signInToken?: string;
  readonly untracedLinks: number;
}

interface DeviceList {
  readonly devices: readonly Device[];
  readonly publicUrl?: string;
}

interface SignInCode {
  readonly id: string;
  readonly url: string;
  readonly qrSvg: string;
  readonly expires: string;
  readonly fingerprint?: string;
}

const DEPENDENTS: Record<string, string> = {
  "link": "The link to",
  "sign-in": "The sign-in of",
  "sign-in code": "The unused QR code for",
  "invitation": "The mesh invitation",
};

export const view: View = async ({ signal }) => {
  const lists = div("stack");
  let shown = "";
  async function load(): Promise<DeviceList> {
    const list = await get<DeviceList>("devices", undefined, signal);
    if (shown === JSON.stringify(list)) return list;
    shown = JSON.stringify(list);
    const devices = list.devices.toReversed().sort((a, b) => Number(b.isCurrent) - Number(a.isCurrent));
    const rows = (kind: string) =>
      devices.filter((one) => one.kind === kind).map((one) =>
        row(one, () => revoke(one, devices).then(load))
      );
    fill(lists, section("Browsers", rows("session")), section("Tokens", rows("token")));
    return list;
  }
  await load();
  poll(signal, load);
  return [
    heading(
      "Devices",
      "With access to this node",
      button([icon("add"), "Add a device"], () => add(load), "primary"),
    ),
    lists,
    h(
      "p",
      { class: "muted" },
      "A browser stays signed in while you use it at least once a week, or until its token expires.",
    ),
  ];
};

function section(title: string, rows: HTMLElement[]): Child {
  return rows.length > 0 && [h("h2", {}, title), div("card", h("ul", { class: "list" }, rows))];
}

function titleOf({ name, browser, id }: Device): string {
  return visible(name === "lux9 open" && browser || name || browser || id);
}

function row(device: Device, onRevoke: () => unknown): HTMLElement {
  const { kind, name, browser, user, scopes, used, expires, dependents } = device;
  const title = titleOf(device);
  const facts = [
    browser === title ? name : browser,
    user && `User ${user}`,
    scopes && `Only ${scopes.join(", ")}`,
    used && `Last used ${timeText(used)}`,
    kind === "token" && !device.hasEnded && (expires ? `Expires ${timeText(expires)}` : "Never expires"),
    ...Object.keys(DEPENDENTS).map((noun) => {
      const count = dependents.filter((one) => one.kind === noun).length;
      return count > 0 && plural(count, noun);
    }),
  ];
  const browserIcon = /Android|iP/.test(browser ?? "") ? "devices" : "node";
  return h(
    "li",
    {},
    icon(kind === "token" ? "token" : browserIcon),
    div(
      "grow lines",
      div(
        "row",
        h("strong", {}, title),
        device.isCurrent && span("tag", "This device"),
        device.hasEnded && span("tag", kind === "token" ? "Expired" : "Signed out"),
      ),
      span("muted", visible(facts.filter(Boolean).join(" · "))),
    ),
    Object.assign(button("Revoke", onRevoke), { ariaLabel: `Revoke ${title}` }),
  );
}

async function revoke(device: Device, devices: readonly Device[]): Promise<void> {
  const { dependents, untracedLinks, signInToken } = device;
  const [current] = devices;
  // A browser with scopes can neither see nor revoke its token.
  const token = devices.find(({ id }) => id === signInToken);
  let wantsToken = false;
  const isDone = await dialog(`Revoke ${device.kind === "token" ? "the token " : ""}${titleOf(device)}?`, [
    h(
      "p",
      {},
      signInToken ? "It is signed out at once." : "It loses access at once.",
      " The files that it stored stay.",
      dependents.length > 0 && " These end with it:",
    ),
    dependents.length > 0 &&
    h("ul", {}, dependents.map(({ kind, name }) => h("li", {}, `${DEPENDENTS[kind]} ${visible(name)}`))),
    signInToken &&
    div(
      "banner",
      "It signed in with a token, and can sign in again until that token is revoked too.",
      !token && ` The node's owner can run: lux9 token revoke ${signInToken}`,
    ),
    untracedLinks > 0 &&
    div(
      "banner",
      `It signed in under an older Lux9, and may have made ${
        plural(untracedLinks, "link")
      } that will go on working. Check them in Links.`,
    ),
    [device, ...dependents].some(({ id }) => id === current.id) && div("banner", "This signs you out here."),
  ], {
    Revoke: () => request(apiUrl(`devices/${device.id}`), { method: "DELETE" }),
    ...token && { "Revoke the token too…": () => wantsToken = true },
  });
  // The token's own dialog lists all that ends with it, which includes this browser.
  if (token && wantsToken) return await revoke(token, devices);
  if (!isDone) return;
  const outcome = signInToken ? "is signed out, but its token still works" : "has no access any more";
  toast(`${titleOf(device)} ${outcome}`);
}

async function add(load: () => Promise<DeviceList>): Promise<void> {
  const before = await load();
  if (!before.publicUrl) return await explainUnreachable();
  const name = h("input", { value: "Phone", maxlength: 100, onfocus: (): void => name.select() });
  let code: SignInCode | undefined;
  await dialog("Add a device", [
    h(
      "p",
      {},
      "It gets the same access to files as this device. If you revoke this device, the new one is signed out too.",
    ),
    field("Name", name),
  ], {
    async "Show QR code"() {
      if (!name.value.trim()) throw new Error("Give the device a name");
      code = await post("devices", { name: name.value });
    },
  });
  if (!code) return;
  const { id } = code;
  const content = div("stack", codeParts(code));
  const waiting = new AbortController();
  poll(waiting.signal, async () => {
    const dependents = (await load()).devices.find((one) => one.isCurrent)!.dependents;
    if (dependents.some((one) => one.id === id)) return;
    waiting.abort();
    const added = dependents.find((one) =>
      one.kind === "sign-in" && !before.devices.some((old) => old.id === one.id)
    );
    if (!added) {
      return fill(content, h("p", { role: "alert" }, "This code has expired. Add the device again."));
    }
    content.closest("dialog")?.close();
    toast(`${visible(added.name)} is signed in`);
  });
  await dialog("Scan this with the device's camera", content);
  waiting.abort();
}

function codeParts({ url, qrSvg, expires, fingerprint }: SignInCode): Child {
  return [
    h("img", {
      class: "qr",
      alt: "QR code that signs in",
      src: `data:image/svg+xml,${encodeURIComponent(qrSvg)}`,
    }),
    h("p", { class: "muted" }, `Or open this link there. It works once, until ${timeText(expires)}.`),
    copyable(url),
    fingerprint && h(
      "details",
      {},
      h("summary", {}, "If the browser warns of the certificate"),
      h(
        "p",
        { class: "muted" },
        `This node issues its own. ${new URL(
          "trust",
          url,
        )} shows how to trust it. Compare this SHA-256 fingerprint: `,
        h("code", {}, fingerprint),
      ),
    ),
  ];
}

async function explainUnreachable(): Promise<void> {
  await dialog("Other devices cannot reach this node yet", [
    h(
      "p",
      {},
      "The web UI is served only to the node's own machine. To serve your network too, run this there, and agree to link a phone:",
    ),
    copyable("lux9 init"),
    h(
      "p",
      {},
      "Or add this listener to ",
      h("code", {}, "http"),
      " in lux9.yaml, and run ",
      h("code", {}, "lux9 apply"),
      ":",
    ),
    copyable("0.0.0.0:8443,mesh-ca"),
    h(
      "p",
      { class: "muted" },
      "If you have done so already, check that the machine is connected to a network.",
    ),
  ]);
}
