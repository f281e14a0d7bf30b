// Importing this exits with a message if Node is older than `engines` in package.json allows.
const OLDEST = 26;

if (Number.parseInt(process.versions.node, 10) < OLDEST) {
  console.error(`✗ Node ${process.versions.node} is too old: hoodcloud needs Node ${OLDEST} or newer.`);
  console.error('  What to do: install it from nodejs.org or your package manager, then run this again.');
  process.exit(1);
}
