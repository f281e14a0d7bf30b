-- The image that a container was pulled as. Its next release is looked for there if the profile names no image.
alter table node_components add column image text;
