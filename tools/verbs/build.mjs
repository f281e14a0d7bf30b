import { join } from 'node:path';
import { ROOT } from '../bootstrap/paths.mjs';
import { setUp } from '../bootstrap/set-up.mjs';
import { buildDashboard } from '../build/build-dashboard.mjs';
import { buildProgram, PROGRAM_FILES } from '../build/build-program.mjs';

/** Outputs of the targets that are not bundles. */
const FOLDERS = {
  dashboard: 'dist/dashboard',
  controlplane: 'dist/controlplane',
  package: 'dist/package',
  'cli-package': 'dist/hoodctl.tgz',
};
const ARCHITECTURES = ['x64', 'arm64'];

/** `build [cli|agent|dashboard|controlplane|package|cli-package …] [--arch x64|arm64]`: builds the named targets. */
export async function run(args) {
  const { names, arch } = parse(args);
  const known = [...Object.keys(PROGRAM_FILES), ...Object.keys(FOLDERS)];
  const wanted = names.length > 0 ? names : known.filter((name) => !name.endsWith('package'));
  const unknown = wanted.filter((name) => !known.includes(name));
  if (unknown.length > 0 || !ARCHITECTURES.includes(arch)) {
    console.error(`Usage: npm run build -- [${known.join('|')} …] [--arch ${ARCHITECTURES.join('|')}]`);
    return 2;
  }
  await setUp();
  for (const name of wanted) {
    const complaint = await buildOne(name, arch);
    if (complaint !== undefined) {
      console.error(complaint.trimEnd());
      return 1;
    }
    console.log(`✓ ${PROGRAM_FILES[name] ?? FOLDERS[name]}`);
  }
  return 0;
}

function parse(args) {
  const at = args.indexOf('--arch');
  if (at === -1) return { names: args, arch: process.arch };
  return { names: args.toSpliced(at, 2), arch: args[at + 1] };
}

async function buildOne(name, arch) {
  if (name === 'dashboard') return buildDashboard();
  if (name === 'controlplane') {
    const { buildControlPlane } = await import('../build/build-controlplane.mjs'); // needs what set-up installs
    return buildControlPlane(arch);
  }
  if (name === 'package') return (await import('../build/build-package.mjs')).buildPackage();
  if (name !== 'cli-package') return buildProgram(name);
  const { writeCliPackage } = await import('../build/build-cli-package.mjs');
  return (await buildProgram('cli')) ?? writeCliPackage(join(ROOT, PROGRAM_FILES.cli), join(ROOT, FOLDERS[name]));
}
