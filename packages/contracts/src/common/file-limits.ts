/** Both the YAML reader and whatever reads a file for it stop here. */
export const MAX_YAML_BYTES = 8 * 2 ** 20;
