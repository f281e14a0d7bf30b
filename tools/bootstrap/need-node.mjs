const OLDEST = 26;

/** Exits with a message if Node is older than `engines` in package.json allows. */
export function needNode() {
  if (Number.parseInt(process.versions.node, 10) >= OLDEST) return;
  console.error(`✗ Node ${process.versions.node} is too old: this project needs Node ${OLDEST} or newer.`);
  console.error(
    '  What to do: install a current Node LTS from nodejs.org or your package manager, then run this again.',
  );
  process.exit(1);
}
