/** All that the right to set up allows. No value can begin with a dash, so none becomes a flag in the form's command. */
import { z } from "@hono/zod-openapi";

const NAME = "[A-Za-z0-9][A-Za-z0-9._-]{0,63}";
const PATH = "(~|~?/.*)";

const line = z.string().min(1).max(4096).refine(
  (text) => !/\p{Cc}/u.test(text),
  "Write it without control characters",
);
const shaped = (pattern: string, advice: string) => line.regex(new RegExp(`^(${pattern})$`), advice);
const flag = z.boolean().optional();

const Name = shaped(
  NAME,
  "Use up to 64 letters, digits, dots, dashes and underscores, and begin with a letter or digit",
);
export const MachinePath = shaped(PATH, "Write the whole path, beginning with / or ~/");
const Source = shaped(
  `${PATH}|${NAME}`,
  "Write a folder's whole path, beginning with / or ~/, or a volume's name",
);

const Backup = shaped(`${NAME} in [^-].*`, "Write VOLUME in VAULT, as the overview names it");

export const SetupForm = z.discriminatedUnion("kind", [
  z.strictObject({
    kind: z.literal("folder"),
    folder: MachinePath,
    as: Name.optional().describe("The name of its new volume"),
    sendOnly: flag,
    thin: flag,
  }).openapi("AddFolderForm"),
  z.strictObject({
    kind: z.literal("backup"),
    source: Source,
    vault: shaped(
      `${PATH}|s3://.+`,
      "Write a folder's whole path, beginning with / or ~/, or s3://BUCKET/PREFIX",
    ),
    endpoint: shaped("https?://.+", "Write an address that begins with https://").optional(),
    region: Name.optional(),
    virtualHost: flag,
    singleWriter: flag,
    keyId: line.optional(),
    keySecret: line.optional(),
    paperKey: line.optional().describe("A paper key that you already have"),
    sameDisk: flag.describe("Accept a backup below /media, /run/media or /mnt on the disk of its own files"),
    exclude: z.array(line).max(100).optional(),
    excludeCaches: flag,
    thin: flag,
  }).openapi("BackupForm"),
  z.strictObject({ kind: z.literal("create"), mesh: Name, name: Name }).openapi("CreateMeshForm"),
  z.strictObject({
    kind: z.literal("join"),
    invitation: shaped("[A-Za-z0-9]+", "Paste the whole invitation, which begins with lux9"),
    name: Name,
  }).openapi("JoinMeshForm"),
  z.strictObject({
    kind: z.literal("share"),
    source: Source,
    with: z.array(Name).min(1, "Choose at least one node").max(256).optional().describe(
      '["all"] for all nodes. Default: as before, or all nodes for a new share',
    ),
    readOnly: flag.describe("Default: as before"),
    writable: flag.describe("The same as readOnly: false"),
    as: Name.optional(),
    thin: flag,
  }).openapi("ShareForm"),
  z.strictObject({
    kind: z.literal("accept"),
    volume: shaped("[A-Za-z0-9].*", "Write the name of a shared volume"),
    folder: MachinePath,
    as: Name.optional(),
    receiveOnly: flag,
    thin: flag,
  }).openapi("AcceptForm"),
  z.strictObject({ kind: z.literal("remove-folder"), folder: MachinePath }).openapi("RemoveFolderForm"),
  z.strictObject({ kind: z.literal("remove-backup"), backup: Backup }).openapi("RemoveBackupForm"),
  z.strictObject({ kind: z.literal("delete-volume"), volume: Name }).openapi("DeleteVolumeForm"),
  z.strictObject({
    kind: z.literal("check-backup"),
    backup: Backup,
    paperKey: line.optional(),
    repair: flag.describe("First store again what the vault has lost"),
  }).openapi("CheckBackupForm"),
]);
export type SetupForm = z.infer<typeof SetupForm>;
