/** The ways from other views into the forms. The first view loads this file, and none of the others in this folder. */
import { link } from "../base/paths.ts";
import { linkButton } from "../parts/controls.ts";

export const FORM_NAMES = {
  folder: { title: "Add a folder", icon: "files" },
  backup: { title: "Set up a backup", icon: "backup" },
  create: { title: "Create a mesh", icon: "mesh" },
  join: { title: "Join a mesh", icon: "node" },
  share: { title: "Share a folder", icon: "upload" },
  accept: { title: "Accept a shared folder", icon: "download" },
  "check-backup": { title: "Check a backup", icon: "done" },
  "remove-folder": { title: "Remove a folder", icon: "remove" },
  "remove-backup": { title: "Remove a backup", icon: "remove" },
  "delete-volume": { title: "Delete a volume", icon: "remove" },
} as const;

export type Kind = keyof typeof FORM_NAMES;

/** Only the subject can be filled in. A link from elsewhere must not choose where files are sent. */
export function formLink(form: Kind, subject?: string): string {
  return `${link("setup")}?${new URLSearchParams(subject === undefined ? { form } : { form, subject })}`;
}

export function formButton(form: Kind, subject?: string): HTMLElement {
  const { icon, title } = FORM_NAMES[form];
  const element = linkButton(icon, title, formLink(form, subject));
  if (subject !== undefined) element.ariaLabel = `${title}: ${subject}`;
  return element;
}
