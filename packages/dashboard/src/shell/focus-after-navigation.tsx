import { useEffect, useRef } from 'react';
import { useLocation } from 'react-router';

/** Moves the focus to the content after navigation, so that keyboards and screen readers do not stay in the menu. */
export function FocusAfterNavigation() {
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
