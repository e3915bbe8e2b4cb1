/** A module's name in paths and recipes. */
export const NAME = /^[a-z][a-z0-9-]{0,31}$/;
