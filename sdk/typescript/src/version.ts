// `make version` writes this number.

/** The version of this SDK. */
export const VERSION: string = "0.8.0";
