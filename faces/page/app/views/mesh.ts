import { apiUrl, get, hasStatus, post, request } from "../base/api.ts";
import { poll } from "../base/changes.ts";
import { type Child, div, fill, h, span } from "../base/dom.ts";
import type { View } from "../base/view.ts";
import { plural, timeText, visible } from "../base/words.ts";
import { button, copyable, empty, field, heading, toast } from "../parts/controls.ts";
import { dialog } from "../parts/dialog.ts";
import { icon } from "../parts/icon.ts";
import { meshDrawing, type NodeRoutes } from "../parts/mesh_drawing.ts";
import { FORM_NAMES, formButton, formLink } from "../setup/links.ts";

const ROUTES_MS = 15_000;
const VERDICTS_MS = 10_000;
const VERDICT_TAGS = {
  attention: ["attention", "needs attention"],
  warning: ["unknown", "warning"],
  unknown: ["unknown", "state unknown"],
  ok: ["ok", "no problems"],
};

interface Verdict {
  readonly name: string;
  readonly level: keyof typeof VERDICT_TAGS | "away";
  readonly version?: string;
  readonly ageMs?: number;
  readonly problems: readonly { readonly text: string }[];
  readonly leftOut?: number;
}

interface Member {
  readonly name: string;
  readonly role: string;
  readonly way: string;
  readonly address?: string;
  readonly latencyMs?: number;
  readonly since?: string;
  readonly trouble?: string;
}
interface Copy {
  readonly node: string;
  readonly state: string;
  readonly equalAt?: string;
  readonly behind?: number;
  readonly missing?: { files: number };
  readonly reason?: string;
  readonly isPaused?: boolean;
}
interface Volume {
  readonly name: string;
  readonly sharer: string;
  readonly access?: string;
  readonly holders: string[];
  readonly here?: {
    readonly state: string;
    readonly reason?: string;
    readonly missing?: { files: number };
    readonly isPaused?: boolean;
    readonly isReceiveOnly?: boolean;
    readonly copies: Copy[];
  };
}
interface Mesh {
  readonly mesh: string;
  readonly role: string;
  readonly state: string;
  readonly forward?: number;
  readonly invitations?: readonly { readonly id: string; readonly role: string; readonly by: string }[];
  readonly members: Member[];
  readonly volumes: Volume[];
}

export const view: View = async ({ isOwner, signal }) => {
  const load = () => get<Mesh>("mesh", undefined, signal);
  const first = await load().catch((thrown) => hasStatus(thrown, 404) ? undefined : Promise.reject(thrown));
  if (!first) {
    return [
      heading("Mesh", "Your machines", isOwner && [formButton("create"), formButton("join")]),
      div(
        "card",
        empty(
          "mesh",
          "This node is in no mesh",
          "Create one on your first machine, and join it on the others.",
        ),
      ),
    ];
  }
  const body = div("stack");
  let others: NodeRoutes[] = [];
  let verdicts: Verdict[] = [];
  function show(mesh: Mesh): void {
    const next = div(
      "stack",
      mesh.state !== "running" && div(
        "banner",
        mesh.state === "paused" ? "This node is paused: lux9 mesh resume connects it again." : [
          h("p", {}, "This node was removed from the mesh. It keeps its files."),
          isOwner && div("row", startOver("join", mesh), startOver("create", mesh)),
        ],
      ),
      isOwner && mesh.volumes.filter(({ access, here }) => access && !here).map(offer),
      mesh.members.length > 1 && meshDrawing(mesh.members, others),
      div(
        "members",
        mesh.members.map((member) =>
          card(member, mesh, verdicts.find(({ name }) => name === member.name), refresh)
        ),
      ),
    );
    // A dialog returns the focus to the button that opened it.
    if (next.textContent !== body.textContent && !document.querySelector("dialog")) fill(body, next);
  }
  const refresh = () => load().then(show, () => {});
  show(first);
  poll(signal, refresh);
  async function askRoutes(): Promise<void> {
    others = await get<{ nodes: NodeRoutes[] }>("mesh/routes", undefined, signal).then(
      ({ nodes }) => nodes,
      () => [],
    );
    await refresh();
  }
  async function askVerdicts(): Promise<void> {
    // Old verdicts would pass for current ones.
    verdicts = await request(apiUrl("mesh/verdicts"), { signal }).then((answer) => answer.json()).then(
      ({ nodes }) => nodes,
      () => [],
    );
    await refresh();
  }
  if (isOwner) {
    askRoutes().then(() => poll(signal, askRoutes, ROUTES_MS));
    askVerdicts().then(() => poll(signal, askVerdicts, VERDICTS_MS));
  }
  const isMember = first.state !== "removed";
  return [
    heading(
      first.mesh,
      "Mesh",
      isOwner && isMember && ["admin", "member"].includes(first.role) && formButton("share"),
      isMember && first.role === "admin" &&
        button([icon("add"), "Invite a node"], () => invite(first), "primary"),
    ),
    body,
  ];
};

/** A node is in one mesh at most, so a removed one first forgets the old mesh. */
function startOver(form: "join" | "create", { mesh }: Mesh): HTMLElement {
  return button(FORM_NAMES[form].title, () =>
    dialog(`Forget the mesh ${visible(mesh)}?`, [
      h("p", {}, "This node keeps its files. It takes a new invitation to join that mesh again."),
    ], {
      async "Forget it"() {
        await request(apiUrl("mesh"), { method: "DELETE" });
        location.hash = formLink(form);
      },
    }));
}

function offer({ name, sharer }: Volume): HTMLElement {
  return div(
    "banner row",
    span("grow", visible(`${sharer} shares ${name} with this node.`)),
    formButton("accept", name),
  );
}

function card(member: Member, mesh: Mesh, verdict: Verdict | undefined, refresh: () => unknown): HTMLElement {
  const { name, role, way, address, latencyMs, since, trouble } = member;
  const route = way === "direct" && address?.startsWith("udp!") ? "direct through NAT" : way;
  const how = way === "away"
    ? since && `not seen since ${timeText(since)}`
    : way !== "self" && `${route}${latencyMs === undefined ? "" : `, ${Math.ceil(latencyMs)} ms`}`;
  return h(
    "section",
    { class: "card padded stack", "aria-label": name },
    div(
      "row",
      span("avatar", icon("node")),
      h("h2", { class: "grow" }, visible(name)),
      span(
        `tag ${way === "away" ? "removed" : "added"}`,
        way === "self" ? "This node" : way === "away" ? "Offline" : "Online",
      ),
    ),
    span("muted", [role, how].filter(Boolean).join(" · ")),
    verdict && verdictText(verdict),
    trouble && h("p", { class: way === "away" ? "muted" : "failure" }, trouble),
    mesh.volumes.filter(({ holders }) => holders.includes(name)).map((volume) =>
      div("copy", h("strong", {}, visible(volume.name)), " ", copyText(volume, member))
    ),
    mesh.role === "admin" && mesh.state !== "removed" && way !== "self" &&
      div("row end last", button(`Revoke ${visible(name)}`, () => revoke(name).then(refresh))),
  );
}

function verdictText({ level, version, ageMs, problems: [first, ...others], leftOut = 0 }: Verdict): Child {
  if (level === "away") return undefined;
  const [style, words] = VERDICT_TAGS[level];
  const more = others.length + leftOut;
  const details = [
    version && `Version ${visible(version)}`,
    ageMs !== undefined && `reported ${plural(Math.round(ageMs / 1000), "second")} ago`,
  ];
  return [
    div("row", span(`tag ${style}`, words), span("muted", details.filter(Boolean).join(" · "))),
    first && h("p", {}, visible(first.text), more > 0 && ` (and ${more} more)`),
  ];
}

function copyText({ here }: Volume, { name, way }: Member): Child {
  const why = (...reasons: (string | false | undefined)[]) =>
    div("muted", reasons.filter(Boolean).join(". "));
  if (way === "self" && here) {
    return [
      here.state === "alone"
        ? "is no longer shared"
        : here.isPaused
        ? "is paused here"
        : here.missing?.files
        ? `lacks the contents of ${plural(here.missing.files, "file")}`
        : here.state === "whole"
        ? "is complete here"
        : "is arriving",
      why(here.reason, here.isReceiveOnly && "Receive-only"),
    ];
  }
  const copy = here?.copies.find(({ node }) => node === name);
  if (!copy) return "has a replica there";
  const { state, behind = 0, equalAt, reason } = copy;
  if (copy.isPaused) return "is paused there";
  if (behind === 0 && copy.missing?.files) {
    return `lacks the contents of ${plural(copy.missing.files, "file")}`;
  }
  if (state === "equal") return "is up to date";
  const words: Record<string, string> = {
    away: "may be behind",
    exchanging: "is catching up",
    failed: "cannot be synced",
    unchecked: "has not answered yet",
  };
  return [
    behind === 0
      ? words[state] ?? state
      : `is ${plural(Math.abs(behind), "record")} ${behind > 0 ? "behind" : "ahead"}`,
    why(
      reason ?? (state === "away" && "The node is not connected"),
      equalAt && `Last equal ${timeText(equalAt)}`,
    ),
  ];
}

async function revoke(name: string): Promise<boolean> {
  // The node may be stolen, so a check that fails must not stand in the way.
  const { warnings } = await get<{ warnings: string[] }>(`mesh/members/${encodeURIComponent(name)}/losses`)
    .catch(() => ({
      warnings: ["It could not be checked whether this node has the only copy of any files."],
    }));
  const invitations = (await get<Mesh>("mesh").catch(() => undefined))?.invitations ?? [];
  return dialog(
    `Revoke ${visible(name)}?`,
    [
      ...warnings.map((text) => h("p", { class: "failure" }, visible(text))),
      h(
        "p",
        {},
        "Each node drops its connections on hearing of this. The files that it already has stay on it. " +
          "Its changes that no other node has are lost: if it used a vault, run lux9 vault sync first.",
      ),
      ...invitations.map(({ id, role, by }) =>
        h("p", {}, visible(`This also cancels the open invitation ${id} (${role}, from ${by}).`))
      ),
    ],
    {
      async Revoke() {
        await request(apiUrl(`mesh/members/${encodeURIComponent(name)}`), { method: "DELETE" });
        toast(`${visible(name)} is removed from the mesh`);
      },
    },
  );
}

async function invite({ forward }: Mesh): Promise<void> {
  const select = (options: Record<string, string>) =>
    h("select", {}, Object.entries(options).map(([value, text]) => h("option", { value }, text)));
  const role = select({
    member: "Member: reads and changes files",
    reader: "Reader: only reads",
    admin: "Admin: also invites and revokes",
    relay: "Relay: gets no files",
    vault: "Vault: stores volumes that it cannot read",
  });
  const seconds = select({ 3600: "An hour", 86400: "A day", 604800: "A week" });
  let made: { invitation: string; expires: string; qrSvg: string } | undefined;
  await dialog("Invite a node", [field("Role", role), field("Valid for", seconds)], {
    "Create invitation": async () =>
      made = await post("mesh/invitations", { role: role.value, seconds: Number(seconds.value) }),
  });
  if (!made) return;
  await dialog("Give this to the new machine", [
    h("img", {
      class: "qr",
      alt: "QR code of the invitation",
      src: `data:image/svg+xml,${encodeURIComponent(made.qrSvg)}`,
    }),
    h("p", {}, 'Paste it into "Join a mesh" there, or run it in a terminal:'),
    copyable(`lux9 join ${made.invitation}`),
    h(
      "p",
      { class: "muted" },
      `Whoever has it can add one node until ${timeText(made.expires)}.`,
      forward !== undefined &&
        ` From another network, forward TCP port ${forward} to this machine first, add mesh: {announce: ["tcp!HOST!${forward}"]} to lux9.yaml ` +
          "with the router's public address or name as HOST, run lux9 apply, and invite again.",
      role.value === "vault" &&
        [" When it has joined, ", h("code", {}, "lux9 vault add VOLUME NODE"), " stores a volume there."],
    ),
  ]);
}
