/** A setting that decides which validator keys a client loads. `config` names a file with more settings. */
export interface KeySetting {
  readonly kind: 'keys' | 'home' | 'signer' | 'config';
  readonly name: string;
  readonly value: string;
}

/** Without case and separators. The start is open, because a variable has its client's prefix. */
const NAMES: readonly (readonly [KeySetting['kind'], RegExp])[] = [
  ['keys', /(privvalidatorkeyfile|validatorkeys|validatorsdir|walletdir|importkeystores|keystoresdir|keystorepath)$/],
  ['keys', /^(identity|mnemonicindexes|interopindexes)$/],
  ['home', /(datadir|datapath|datavalidatorpath|basepath)$/],
  ['signer', /privvalidatorladdr$/],
  ['config', /(configfile|rcconfig)$/],
];
const VALUE = String.raw`"[^"\n]*"|'[^'\n]*'|\[[^\]]*\]|[^\s"';-][^\s"';]*`;
const FLAG = new RegExp(String.raw`(?<![\w-])(--[\w.-]+)["']?(?:(?:[=:]|[ \t]+)(${VALUE}))?`, 'g');
/** The value is not consumed, because that of `Environment=` is an assignment too. */
const ASSIGNMENT = new RegExp(String.raw`(?<![\w./-])([A-Za-z][\w.-]*)["']?[ \t]*[=:][ \t]*(?=(${VALUE}))`, 'g');
const CONDITION = /^[ \t]*(if|elif|case|test|\[+) .*/gm;
/** Like a variable that is not assigned, a value with this is not literal. */
const OR = '$|';

/**
 * Reads flags, variables and config entries alike, so the text may be a unit, a script or a config file.
 * @param program the binary's name, from which a Cosmos SDK node takes the prefix of its variables
 * @param context a text that assigns the variables which this one uses
 */
export function keySettingsIn(text: string, program: string, context: string = text): KeySetting[] {
  const assigned = pairsIn(context, ASSIGNMENT);
  const expandOnce = (value: string): string =>
    value.replace(/\$\{(\w+)(?::?-[^}]*)?\}|\$(\w+)|%h/g, (all, braced, bare) => {
      const values = new Set(assigned.filter(([name]) => name === (braced ?? bare ?? 'HOME')).map(([, one]) => one));
      return values.size === 0 ? all : [...values].join(OR);
    });
  const expand = (value: string): string => {
    const expanded = expandOnce(expandOnce(value));
    if (!expanded.includes(OR)) return expanded;
    // Which value applies is known only when the script runs, so whatever decides that counts too.
    const conditions = expandOnce(context.match(CONDITION)?.join() ?? '');
    return `${expanded}${OR}${conditions}`.replace(/[\s,]/g, '');
  };
  return [...pairsIn(text, FLAG), ...pairsIn(text, ASSIGNMENT)].flatMap(([name, given]): KeySetting[] => {
    // A Polkadot standby may have the session keys, and lack only this.
    if (name === '--validator') return [{ kind: 'keys', name, value: name }];
    const isHome = name === '--home' || plain(name) === `${plain(program)}home`;
    const kind = isHome ? 'home' : NAMES.find(([, pattern]) => pattern.test(plain(name)))?.[0];
    if (kind === undefined) return [];
    const values = expand(given).split(',');
    const cleaned = values.map((one) => one.trim().replace(/(?<=.)\/$/, '')).filter((one) => one !== '');
    return cleaned.map((value) => ({ kind, name, value }));
  });
}

function plain(name: string): string {
  return name.toLowerCase().replace(/[-_.]/g, '');
}

function pairsIn(text: string, pattern: RegExp): [name: string, value: string][] {
  const joined = text
    .replace(/^[ \t\ufeff]*[#;].*\r?\n?|[ \t]#.*/gm, '')
    .replace(/\\\r?\n/g, ' ')
    .replace(/(\r?\n[ \t]*- .*)+/g, (items) => `[${items.split(/\n[ \t]*- /).join()}]`);
  return [...joined.matchAll(pattern)].map(([, name = '', value = '']) => [name, value.replace(/["'[\]]/g, '')]);
}

export interface SettingsChange {
  readonly before: readonly KeySetting[];
  readonly now: readonly KeySetting[];
  /** Whether a path is the directory that the node uses anyway. */
  readonly isOwnHome: (path: string) => boolean;
  /** An undo takes away what its upgrade has added, so only a new value counts. */
  readonly isRestored: boolean;
}

/**
 * A setting by which the next start may load other keys; null if there is none. Names are not compared, because
 * releases rename them. Without a setting its default applies, which may be another key too. A remote signer prevents
 * a double signature by itself, so only its loss counts.
 */
export function changedKeySetting({ before, now, isOwnHome, isRestored }: SettingsChange): KeySetting | null {
  const lacking = (some: readonly KeySetting[], others: readonly KeySetting[]): KeySetting[] =>
    some.filter(
      ({ kind, value }) =>
        kind !== 'config' && !others.some((one) => one.kind === kind && (kind === 'signer' || one.value === value)),
    );
  const isOwn = ({ kind, value }: KeySetting): boolean => kind === 'home' && isOwnHome(value);
  const added = lacking(now, before).filter((one) => one.kind !== 'signer' && !isOwn(one));
  const removed = isRestored ? [] : lacking(before, now).filter((one) => one.kind !== 'home' || !now.some(isOwn));
  return added[0] ?? removed[0] ?? null;
}
