import { DASHBOARD_PATHS } from '@hoodcloud/contracts/http/dashboard-paths';
import { ActionIcon, Burger, Group, Menu, useComputedColorScheme, useMantineColorScheme } from '@mantine/core';
import { type ReactNode, useEffect, useRef, useState } from 'react';
import { NavLink, useLocation } from 'react-router';
import { useLive } from '../live/live.tsx';
import { LiveBanner } from '../live/live-banner.tsx';
import { useApprovals, useOpenIncidents } from '../live/queries.ts';
import { useIdentity } from '../session/identity.tsx';
import { useSession } from '../session/session.tsx';
import { PAGES } from './pages.ts';
import { Shortcuts } from './shortcuts.tsx';

const LIVE_TEXT = { connecting: 'connecting', live: 'live', lost: 'disconnected' } as const;

/** The frame around every page: navigation, connection state, theme switch and account menu. */
export function Shell({ children }: { readonly children: ReactNode }) {
  const { kind } = useLive();
  const [open, setOpen] = useState(false);
  return (
    <>
      <a className="skip-link" href="#content">
        Skip to the content
      </a>
      <header className="top">
        <Burger
          className="menu-button"
          size="sm"
          opened={open}
          onClick={() => setOpen(!open)}
          aria-label="Pages"
          aria-expanded={open}
          aria-controls="pages"
        />
        <span className="brand">
          hoodcloud <span className="not-on-phone">rollout</span>
        </span>
        <Navigation open={open} onGone={() => setOpen(false)} />
        <Group gap={6} className="top-end" wrap="nowrap">
          <span className="live-state" role="status" data-kind={kind}>
            {LIVE_TEXT[kind]}
          </span>
          <Shortcuts />
          <SchemeButton />
          <Account />
        </Group>
      </header>
      <LiveBanner />
      <FocusAfterNavigation />
      <main id="content" className="content" tabIndex={-1} data-live={kind}>
        {children}
      </main>
    </>
  );
}

function SchemeButton() {
  const { setColorScheme } = useMantineColorScheme();
  const other = useComputedColorScheme('light') === 'dark' ? 'light' : 'dark';
  return (
    <ActionIcon variant="default" onClick={() => setColorScheme(other)} aria-label={`Switch to the ${other} theme`}>
      <span aria-hidden>{other === 'dark' ? '☾' : '☀'}</span>
    </ActionIcon>
  );
}

/** The account menu: identity, scopes and sign-out. */
function Account() {
  const { signOut } = useSession();
  const identity = useIdentity();
  return (
    <Menu position="bottom-end" withinPortal={false}>
      <Menu.Target>
        <ActionIcon variant="default" aria-label="Account">
          <span aria-hidden>☺</span>
        </ActionIcon>
      </Menu.Target>
      <Menu.Dropdown>
        <Menu.Label>
          {identity === undefined ? 'Signed in' : `${identity.actor} (${identity.scopes.join(', ')})`}
        </Menu.Label>
        <Menu.Item onClick={() => signOut()}>Sign out</Menu.Item>
      </Menu.Dropdown>
    </Menu>
  );
}

/** Moves the focus to the content after navigation, so that keyboards and screen readers do not stay in the menu. */
function FocusAfterNavigation() {
  const { pathname } = useLocation();
  const before = useRef(pathname);
  useEffect(() => {
    if (before.current === pathname) return;
    before.current = pathname;
    window.scrollTo(0, 0);
    document.getElementById('content')?.focus({ preventScroll: true });
  }, [pathname]);
  return null;
}

/** The page links, with counts of pending approvals and open incidents. On a phone they collapse into a menu. */
function Navigation({ open, onGone }: { readonly open: boolean; readonly onGone: () => void }) {
  const waiting = useApprovals().data?.items.filter(({ needs }) => needs !== 'start').length ?? 0;
  const incidents = useOpenIncidents().data;
  const counts: Readonly<Record<string, readonly [shown: string, means: string] | undefined>> = {
    [DASHBOARD_PATHS.approvals]: waiting > 0 ? [String(waiting), 'waiting'] : undefined,
    [DASHBOARD_PATHS.incidents]:
      incidents && incidents.items.length > 0
        ? [`${incidents.items.length}${incidents.next_cursor === null ? '' : '+'}`, 'open']
        : undefined,
  };
  return (
    <nav id="pages" aria-label="Pages" data-open={open}>
      {PAGES.map(({ name, path, startsSection }) => (
        <NavLink key={path} to={path} onClick={onGone} data-starts-section={startsSection}>
          {name}
          {counts[path] && (
            <span className="count">
              {counts[path][0]}
              <span className="unseen"> {counts[path][1]}</span>
            </span>
          )}
        </NavLink>
      ))}
    </nav>
  );
}
