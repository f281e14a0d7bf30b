import { MARKS, type Mark, TURNS_KEPT, type Turns } from '@hoodcloud/domain/signing/turns';

/** The latest turns of a validator, recorded in any order. Those in between are unread. */
export class TurnLog implements Turns {
  turns = '';
  lastTurn = 0;

  record(turn: number, mark: Mark): void {
    if (this.turns === '' || turn > this.lastTurn) {
      const gap = this.turns === '' ? 0 : Math.min(turn - this.lastTurn - 1, TURNS_KEPT);
      this.turns = (this.turns + MARKS.unread.repeat(gap) + mark).slice(-TURNS_KEPT);
      this.lastTurn = turn;
      return;
    }
    const length = this.lastTurn - turn + 1;
    if (length > TURNS_KEPT) return;
    const marks = [...this.turns.padStart(length, MARKS.unread)];
    this.turns = marks.with(-length, mark).join('');
  }

  clear(): void {
    this.turns = '';
    this.lastTurn = 0;
  }
}
