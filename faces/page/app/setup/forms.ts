import { type Child, div, h } from "../base/dom.ts";
import { visible } from "../base/words.ts";
import { checkbox, folder, labelled, moreOptions, oneOf, text, textArea } from "./fields.ts";
import type { Kind } from "./links.ts";

export interface Mesh {
  readonly members: readonly { readonly name: string; readonly way: string; readonly role: string }[];
  readonly volumes: readonly {
    readonly name: string;
    readonly sharer: string;
    readonly access?: string;
    readonly here?: object;
    readonly with?: readonly string[];
    readonly isReadOnly?: boolean;
  }[];
}

export interface Known {
  /** The folder or volume that the link to the form names. */
  readonly subject?: string;
  readonly mesh?: Mesh;
  readonly usualNodeName?: string;
  /** The names of the synced folders or of the backups, for a form that `choosesFrom` them. */
  readonly choices?: readonly string[];
}

interface Form {
  readonly purpose: string;
  readonly verb: string;
  /** Whether it is for a node in a mesh, if that matters. */
  readonly isInMesh?: boolean;
  /** The kind of the overview's lines that it offers. */
  readonly choosesFrom?: "folder" | "vault";
  fields(known: Known): Child;
}

export const FORMS: Readonly<Record<Kind, Form>> = {
  folder: {
    purpose:
      "Keep the history of a folder, and reach its files from here. It stays private until you share it.",
    verb: "Add folder",
    fields: ({ subject }) => [
      folder("folder", "Folder", {
        value: subject,
        placeholder: "~/Documents",
        hint: "It stays an ordinary folder on the node's machine.",
        mayBeNew: true,
      }),
      moreOptions(
        volumeName(),
        checkbox("sendOnly", "Send only", "Lux9 never writes to the folder."),
        thin(),
      ),
    ],
  },
  backup: {
    purpose: "Keep an encrypted copy on another disk or in a bucket. The node keeps it up to date.",
    verb: "Start backup",
    fields: ({ subject }) => [
      source("Folder to back up", subject),
      oneOf("Store the backup", {
        "On a disk": folder("vault", "Backup location", {
          placeholder: "/media/usb/backup",
          hint: "A folder on another disk than your files.",
          mayBeNew: true,
        }),
        "In an S3 bucket": bucket(),
      }),
      moreOptions(
        textArea(
          "exclude",
          "Leave out",
          { placeholder: "*.iso" },
          "One pattern on each line, as in .gitignore. For a synced folder, use its .lux9ignore instead.",
        ),
        checkbox("excludeCaches", "Leave out caches", "These are folders with a CACHEDIR.TAG."),
        checkbox(
          "sameDisk",
          "Allow the same disk",
          "For a location below /media or /mnt that is meant to be on the disk of your files.",
        ),
        thin(),
        text(
          "paperKey",
          "Paper key that you already have",
          { placeholder: "AGE-SECRET-KEY-1…" },
          "For a backup that another machine has made.",
        ),
      ),
    ],
  },
  create: {
    purpose: "A mesh connects your machines, so that they can share folders. Create it on the first one.",
    verb: "Create mesh",
    isInMesh: false,
    fields: (known) => [
      text(
        "mesh",
        "Name of the mesh",
        { required: true, value: "home" },
        "If one of your machines has a public address, create the mesh there.",
      ),
      nodeName(known),
    ],
  },
  join: {
    purpose: "Connect this machine to a mesh that you have created on another one.",
    verb: "Join mesh",
    isInMesh: false,
    fields: (known) => [
      textArea(
        "invitation",
        "Invitation",
        { required: true },
        'On the other machine, open Mesh and press "Invite a node".',
      ),
      nodeName(known),
    ],
  },
  share: {
    purpose: "Keep a folder the same on several machines. They get its files and its history.",
    verb: "Share folder",
    isInMesh: true,
    fields({ subject, mesh }) {
      const others = mesh!.members.filter(({ way, role }) =>
        way !== "self" && role !== "relay" && role !== "vault"
      );
      const shares = mesh!.volumes.filter(({ here }) => here);
      return [
        source("Folder to share", subject),
        oneOf("Share it with", {
          // This comes first, since an ended share keeps its nodes too, and the page does not know those.
          "The same nodes as before, or all if it is new": undefined,
          "All nodes, also future ones": h("input", {
            type: "checkbox",
            name: "with",
            value: "all",
            checked: true,
            hidden: true,
          }),
          ...others.length > 0 &&
            {
              "Only some nodes": div(
                "setup-nodes",
                others.map(({ name }) => checkbox("with", visible(name), undefined, name)),
              ),
            },
        }),
        checkbox("readOnly", "Read-only", "The other nodes cannot change it."),
        shares.some((one) => one.isReadOnly) &&
        checkbox("writable", "No longer read-only", "Without this, a read-only share stays read-only."),
        moreOptions(volumeName(), thin()),
      ];
    },
  },
  accept: {
    purpose: "Get a folder that another machine shares, and keep it in sync here.",
    verb: "Accept folder",
    isInMesh: true,
    fields({ subject, mesh }) {
      const offered = mesh!.volumes.filter(({ access }) => access).sort((a, b) =>
        Number(!!a.here) - Number(!!b.here)
      );
      const options = offered.map(({ name, sharer, access }) =>
        h(
          "option",
          { value: name, selected: name === subject },
          visible(`${name}, from ${sharer}${access === "read" ? " (read-only)" : ""}`),
        )
      );
      return [
        labelled(
          "Shared folder",
          h("select", { name: "volume", required: true }, options),
          options.length > 0
            ? undefined
            : "Nothing is shared with this node yet. Share a folder on the other machine, then reload this page.",
        ),
        folder("folder", "Keep it in", {
          placeholder: "~/Documents",
          hint: "A new folder, or one whose files you want to merge with the shared ones.",
          mayBeNew: true,
        }),
        checkbox("receiveOnly", "Receive only", "Changes on this machine are not sent."),
        moreOptions(volumeName(), thin()),
      ];
    },
  },
  "check-backup": {
    purpose: "Rehearse a restore. It reads the whole backup, and shows that your paper key opens it.",
    verb: "Check backup",
    choosesFrom: "vault",
    fields: (known) => [
      choice("backup", "Backup", known),
      div("needs-right", text("paperKey", "Paper key", { placeholder: "AGE-SECRET-KEY-1…" })),
      checkbox("repair", "Repair it first", "This node stores again what the backup has lost."),
    ],
  },
  "remove-folder": {
    purpose: "Stop syncing a folder. Its files and their history stay.",
    verb: "Remove folder",
    choosesFrom: "folder",
    fields: (known) => choice("folder", "Folder", known),
  },
  "remove-backup": {
    purpose: "Stop keeping a backup up to date. The copy that it has stays.",
    verb: "Remove backup",
    choosesFrom: "vault",
    fields: (known) => choice("backup", "Backup", known),
  },
  "delete-volume": {
    purpose: "Delete the copy and the history that a removed folder has left on this node.",
    verb: "Delete volume",
    fields: ({ subject }) => text("volume", "Name of the volume", { required: true, value: subject }),
  },
};

function choice(name: string, label: string, { choices = [], subject }: Known): Child {
  const options = choices.map((value) => h("option", { value, selected: value === subject }, visible(value)));
  return labelled(
    label,
    h("select", { name, required: true }, options),
    options.length > 0 ? undefined : "There is none yet.",
  );
}

function source(label: string, value: string | undefined): Child {
  return folder("source", label, {
    value,
    placeholder: "~/Documents",
    hint: "A folder of the node's machine, or the name of a volume.",
  });
}

function bucket(): Child {
  return [
    text(
      "vault",
      "Bucket",
      { required: true, placeholder: "s3://bucket/prefix", pattern: "\\s*s3://.+" },
      "Write it as s3://BUCKET/PREFIX. The bucket must exist.",
    ),
    text("endpoint", "Endpoint", { type: "url", placeholder: "https://s3.eu-west-1.amazonaws.com" }),
    div(
      "stack needs-right",
      text("keyId", "Access key ID"),
      text(
        "keySecret",
        "Secret access key",
        { type: "password" },
        "The node keeps these keys. You need them for a restore too.",
      ),
    ),
    h(
      "p",
      { class: "muted without-right" },
      "The command takes the keys from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.",
    ),
    h(
      "details",
      {},
      h("summary", {}, "Provider's settings"),
      div(
        "stack",
        text("region", "Region", {}, "Only if the endpoint does not name it."),
        checkbox("virtualHost", "Virtual host", "Address the bucket as BUCKET.HOST."),
        checkbox(
          "singleWriter",
          "Single writer",
          "Accept a bucket without conditional writes. No other node may write to it.",
        ),
      ),
    ),
  ];
}

function nodeName({ usualNodeName }: Known): Child {
  return text("name", "Name of this machine", { required: true, value: usualNodeName });
}

function volumeName(): Child {
  return text(
    "as",
    "Name of the volume",
    {},
    "By default, it is named after the folder. For a folder that you have moved, name its former volume.",
  );
}

function thin(): Child {
  return checkbox(
    "thin",
    "Thin folder",
    "Keeps no second copy of files above 1 MiB. Their older versions survive only on another node or in a backup.",
  );
}
