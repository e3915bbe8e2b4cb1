import { type Intent, nameOf } from "../intents/intent.ts";

/**
 * The words that a plan accounts for, beside its operands. A term is written as in an intent's cues: a concept of the lexicon, a word
 * in any form, `=word` or `@kind`. A term that is missing here costs a question, and never a file.
 */
export interface Wording {
  /** Groups of terms, with commas between. The request has a term of each group, and a group accounts for one phrase. */
  readonly needs: string;
  /** Terms that change neither the action nor its object. */
  readonly also?: string;
  /** Words of those concepts that mean another action here. */
  readonly unless?: string;
  /** The prepositions that may lead a slot's operand, or a term. `-` is none, which is all that an unlisted slot takes. */
  readonly after?: Readonly<Record<string, string>>;
}

/** Plans that change something, and remove, overwrite and publish nothing. */
const HARMLESS = new RegExp(
  `^(${
    `mkdir, borrow, snapshot create, volume (create|import|clone|pin), folder (scan|pause|resume), mesh (init|pause|resume|deny|voters),
  invite, join, forward, cpu, lock, once, update (pause|resume), up, down, init, mount, umount, bind, import, token create, mcp serve, quota,
  home, vault (sync|restore), server (restart|stop|start|add|new), translator (install|new|build), registry (install|update), dev add,
  exec, enter, image`.split(/,\s+/).join("|")
  })( |$)`,
);

const TOWARDS = "to into onto in inside under on at as";
const AS_OF = "- from to of on at as in";
const DISK = "usb external disk drive stick";
const REMOVING = { needs: "remove unwanted", also: "unwanted more longer any" };
const RESTORING: Wording = {
  needs: "restore undo lost version",
  also:
    "restore lost undo back again state condition version copy previous =previous =changes help roll put bring",
  unless: "original",
  after: { RESTORED: "- of to", REWOUND: "- of to", VOLUME: "- of", MOMENT: AS_OF, WHEN: AS_OF },
};

/** By the names of intents. */
export const WORDINGS: Readonly<Record<string, Wording>> = {
  "rm": {
    ...REMOVING,
    also: `${REMOVING.also} whole entire`,
    unless: "clean clear empty forget take dump stale outdated redundant",
  },
  "mv SOURCES": {
    needs: "move put stick transfer call name =archive",
    also: "over get name change called named new",
    after: { TARGET: `- ${TOWARDS}` },
  },
  "cp": {
    needs: "copy backup second",
    also: "make put save over called named",
    after: { SOURCES: "- of", TARGET: `- ${TOWARDS}` },
  },
  "get": {
    needs: "download copy take put send want",
    also: `copy self desktop out over down give ${DISK}`,
    after: {
      PATH: "- of",
      HERE: TOWARDS,
      self: `- ${TOWARDS}`,
      desktop: TOWARDS,
      usb: TOWARDS,
      disk: TOWARDS,
      drive: TOWARDS,
      stick: TOWARDS,
    },
  },
  "put": {
    needs: "upload copy add save",
    also: "copy take over local tree self",
    after: { LOCAL: "- of", DESTINATION: TOWARDS, self: "from", tree: TOWARDS },
  },
  "snapshot restore VOLUME": RESTORING,
  "restore RESTORED": RESTORING,
  "snapshot rm VOLUME": {
    needs: "remove unwanted, snapshot",
    also: `${REMOVING.also} old`,
    after: { VOLUME: "of in from" },
  },
  "volume gc VOLUME": {
    needs: "free unused expired old =space garbage-collect",
    also: "free space remove get back some out unused expired old =history =versions chunk block byte",
    after: { VOLUME: "- in of on from" },
  },
  "volume purge PATH": {
    needs: "remove purge, =history =versions =purge trace every unrecoverable",
    also: "purge =history version old older earlier past all every get make",
    after: { PATH: "- of" },
  },
  "volume retention RETENTION": {
    needs: "retention limit keep, =history =versions retention",
    also: "retention =history =versions only old set change",
    unless: "older",
    after: { RETENTION: "- in of for on" },
  },
  "volume cache VOLUME": {
    needs: "=cache =bound",
    also: "limit most set",
    after: { VOLUME: "- of for", SIZE: "- to at" },
  },
  "volume rm NAMEDVOLUME": {
    needs: "remove unwanted, volume",
    also: `${REMOVING.also} whole entire`,
    unless: "clean clear empty forget take dump",
  },
  "volume local VOLUME": {
    needs: "ignore exclude skip keep stop",
    also: "sync only local self folder",
    after: { VOLUME: "in of" },
  },
  "sync OTHER": { needs: "sync", also: `${DISK} change other home`, after: { OTHER: "with to at" } },
  "conflicts resolve --keep CONFLICT": {
    needs: "keep take use, loser",
    also: "conflict =resolve",
    after: { CONFLICT: "- in of on for" },
  },
  "conflicts resolve CONFLICT": {
    needs: "resolve remove, conflict loser",
    unless: "keep merge accept pick choose",
    after: { CONFLICT: "- in of on for" },
  },
  "folder add LOCAL": {
    needs: "sync =sync same dropbox syncthing",
    also: "keep two-way work dropbox syncthing local",
    unless: "@dotfile",
    after: { LOCAL: "- of with", SYNCED: "- with to into and as" },
  },
  "folder rm LOCAL": { needs: "stop remove, sync", also: "=folders" },
  "folder confirm LOCAL": {
    needs: "confirm approve allow",
    also: "deletion mass large",
    after: { LOCAL: "- in of" },
  },
  "folder revert LOCAL": {
    needs: "restore undo lost",
    also: "lost deletion mass large",
    after: { LOCAL: "- in of" },
  },
  "share SHARED": {
    needs: "share allow sync give need, share @node others",
    also: "others mesh readonly sync copy too all",
    after: {
      SHARED: "- of",
      NODES: "- with to for",
      others: "- with to for across between",
      mesh: "with to in on across",
    },
  },
  "unshare NAMEDVOLUME": {
    needs: "unshare stop unwanted, unshare share shared",
    also: "stop unwanted again",
  },
  "subscribe OFFERED": {
    needs: "subscribe download sync copy want",
    also: "subscribe self local shared demand too volume",
    after: { OFFERED: "- to of", LOCAL: TOWARDS, self: `- ${TOWARDS}` },
  },
  "unsubscribe NAMEDVOLUME": {
    needs: "unsubscribe stop unwanted",
    also: "unsubscribe stop unwanted subscribe subscription copy sync self",
    after: { NAMEDVOLUME: "- from of to" },
  },
  "share-link create PATH": {
    needs: "=link =url outsider",
    also: "make =link share give send get =download outsider valid expire",
    unless: "^link",
    after: { PATH: "- to for of" },
  },
  "share-link revoke ID": { needs: "revoke remove stop expire, link url", also: "share public" },
  "token revoke ID": { needs: "revoke remove stop expire, token", also: "token" },
  "mesh allow NODE": {
    needs: "allow share can",
    also: "access =read see look use write readonly cpu run program self up",
    after: { NODE: "- to with for", PATH: "- to into at" },
  },
  "mesh role NODE": {
    needs: "make role promote demote",
    also: "change set give readonly administrator",
    after: { NODE: "- of" },
  },
  "mesh revoke NODE": {
    needs: "revoke remove =lost",
    also: "revoke remove stop mesh out kick lock permanently somebody someone",
    unless: "wipe erase clean clear empty",
    after: { mesh: "from of off" },
  },
  "mesh leave --yes": {
    needs: "leave remove, mesh",
    also: "self take out good",
    unless: "clean clear",
    after: { self: "-" },
  },
  "vault add VOLUME": {
    needs: "backup vault encrypt",
    also: `backup vault encrypt make keep put copy ${DISK}`,
    after: { VOLUME: "- of for", VAULT: TOWARDS, vault: `- ${TOWARDS}` },
  },
  "vault rm VOLUME": {
    needs: "remove stop unwanted, vault backup",
    after: { VOLUME: "- of for", VAULT: `- ${TOWARDS}` },
  },
  "serve LOCAL": { needs: "serve add visible expose", also: "make tree", after: { PLACE: TOWARDS } },
  "unmount PATH": { needs: "unmount bind import", also: "remove undo", after: { PATH: "- at on" } },
  "link LOCAL": {
    needs: "sync link same identical dotfile",
    also: "keep track dotfile everywhere others all =machines =computers",
  },
  "link rm LOCAL": { needs: "stop unlink", also: "sync link dotfile" },
  "link approve": { needs: "approve accept", also: "=changes =dotfiles =links waiting all" },
  "undo": { needs: "undo revert", also: "undo what that it last plan command action step" },
  "mcp undo ID": { needs: "undo restore", also: "agent session what =changes" },
  "apply": { needs: "apply", also: "apply config new change changed edited edit make it" },
  "rollback": { needs: "undo restore, config", also: "previous change" },
  "update roll RELEASE": {
    needs: "update install",
    also: "update release daemon mesh others =nodes =machines all every everywhere",
    // The plan updates every node, and "update beta" does not say so.
    after: { NODE: "" },
  },
  "update rollback": { needs: "restore undo downgrade, update downgrade", also: "last" },
  "server swap SERVER": {
    needs: "swap replace update deploy hot-swap redeploy",
    also: "update new code",
    after: { SERVER: "- of", LOCAL: "for with by to from" },
  },
  "server rollback SERVER": {
    needs: "restore undo downgrade",
    also: "previous version",
    after: { SERVER: "- of" },
  },
  "server rm SERVER": {
    needs: "remove uninstall unwanted",
    also: REMOVING.also,
    unless: "clean clear empty dump wipe",
  },
  "translator rm NAME": { needs: "remove uninstall, translator" },
  "uninstall": { needs: "uninstall remove, uninstall =lux9", also: "self program", after: { "=lux9": "-" } },
};

/** Whether the intent's plans remove, overwrite or publish. A new intent that changes something does, until it is listed as harmless. */
export function canHarm(intent: Intent): boolean {
  return intent.undo !== undefined && !HARMLESS.test(nameOf(intent));
}
