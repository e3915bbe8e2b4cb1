import { z } from "zod";

const KEY = z.string().regex(/^[!-~]{1,256}$/, "a key has 1 to 256 characters, and no blank");
const TOKEN = z.string().regex(
  /^[!-~]{1,16384}$/,
  "AWS_SESSION_TOKEN has at most 16,384 characters, and no blank",
);

/** A bucket, and how to reach it. */
export const BUCKET = z.object({
  bucket: z.string().max(512).regex(
    /^s3:\/\/[a-zA-Z0-9][a-zA-Z0-9.-]{1,61}[a-zA-Z0-9](\/(?!\.\.?(\/|$))[\w.=-]+)*$/,
    "write s3://BUCKET/PREFIX; a bucket has 3 to 63 of a-z, A-Z, 0-9, . and -, and a prefix may also have _, = and /",
  ),
  endpoint: z.string({ error: "name the provider with --endpoint, as https://s3.eu-west-1.amazonaws.com" })
    .max(300).refine(
      (text) => /^https?:/.test(text) && URL.parse(text)?.origin === text,
      "--endpoint is https://HOST or https://HOST:PORT, without a user, a bucket or a path",
    ),
  region: z.string().regex(/^[\w-]{1,64}$/, "--region is a name such as eu-west-1").optional(),
  /** The bucket is a part of the host's name, and not of the path. */
  isVirtualHost: z.boolean().optional(),
  /** The provider lacks conditional writes, and the owner has promised that no other node writes. */
  isSingleWriter: z.boolean().optional(),
  /** The provider takes an ETag in If-Match only without its quotes, as Ceph's gateway and DigitalOcean do. */
  hasBareEtags: z.boolean().optional(),
  keys: z.object(
    { id: KEY, secret: KEY, token: TOKEN.optional() },
    { error: "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY" },
  ),
  /** A random name for this home, in the leases that it takes. */
  writer: z.string().max(64),
});

export type BucketSettings = z.infer<typeof BUCKET>;
