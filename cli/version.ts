/** The version of Lux9. */
export const VERSION = "0.7.0";
