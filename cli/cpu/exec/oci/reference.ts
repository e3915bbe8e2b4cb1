import { NineError } from "../../../../os/mod.ts";

/** An image, with skopeo's names for the transports. */
export interface Reference {
  readonly transport: "oci" | "oci-archive" | "docker";
  /** A path, or HOST/REPOSITORY. */
  readonly place: string;
  /** Of a manifest, or of an index of manifests. */
  readonly digest: string;
}

const REFERENCE =
  /^(?:(oci|oci-archive):(.+)|docker:\/\/([\w.:[\]-]+(?:\/[a-z0-9][a-z0-9._-]*)*))@(sha256:[0-9a-f]{64})$/;

export function parseReference(text: string): Reference {
  const [, transport = "docker", path, repository, digest] = REFERENCE.exec(text) ?? [];
  if (digest !== undefined) {
    return { transport: transport as Reference["transport"], place: path ?? repository, digest };
  }
  throw new NineError(
    "EINVAL",
    "An image is oci:FOLDER, oci-archive:FILE or docker://HOST/REPOSITORY, followed by @sha256:DIGEST. " +
      "A tag can change: skopeo inspect prints its digest",
  );
}
