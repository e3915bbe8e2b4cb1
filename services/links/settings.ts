import { z } from "zod";

/** The shared volume that has the links' files, unless a link names another place. */
export const DOTFILES = "dotfiles";

const isPlain = (path: string) => !/\/\.{0,2}\/|[\0\n]/.test(`${path}/`);
const PLAIN = "must have no empty names, . and .., no line break, and no slash at its end";
const treePath = z.string().max(2048).startsWith("/", "must be an absolute path in the tree").refine(
  isPlain,
  PLAIN,
);

const LINK = z.strictObject({
  file: z.string().max(2048).regex(/^~?\/./, "must begin with ~/ or /").refine(isPlain, PLAIN),
  from: treePath.optional(),
  recipe: treePath.endsWith(".fn", "must be a recipe, whose name ends in .fn").optional(),
  trusted: z.boolean().optional(),
})
  .refine(
    ({ from, recipe }) => from === undefined || recipe === undefined,
    "must have from or recipe, not both",
  )
  .refine(
    ({ file, from, recipe }) => file.startsWith("~") || (from ?? recipe) !== undefined,
    "must have from, its path in a volume, as the file is not below ~",
  );

/** `links:` of lux9.yaml. */
export const LINKS = z.array(LINK).max(256).optional();

export type LinkConfig = z.infer<typeof LINK>;
