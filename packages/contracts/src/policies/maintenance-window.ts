import { isTimeZone } from '@hoodcloud/domain/time/time-zone';
import { z } from 'zod';
import { policyScopeSchema } from './policy-scope.ts';

const clock = z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'must be a time of day such as 22:00');
/** The end of the day is stored as `00:00`, which already means the next day. */
const closingClock = z
  .string()
  .regex(/^(([01]\d|2[0-3]):[0-5]\d|24:00)$/, 'must be a time of day such as 22:00')
  .overwrite((text) => (text === '24:00' ? '00:00' : text));

/** An IANA name, such as Europe/Berlin. Offsets are rejected because they do not follow daylight saving time. */
export const timeZoneSchema = z
  .string()
  .max(64)
  .refine(isTimeZone, 'must be the IANA name of a time zone, such as Europe/Berlin')
  // A custom format, because no pattern can express the set of valid names.
  .meta({ format: 'time-zone' });

const ZONE_DESCRIPTION = 'IANA name of the time zone that `weekly` uses, such as `Europe/Berlin`.';

const weeklyWindow = {
  time_zone: timeZoneSchema.describe(ZONE_DESCRIPTION),
  weekly: z
    .array(
      z.strictObject({
        days: z
          .array(z.enum(['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun']))
          .min(1)
          .describe('The days on which the period opens.'),
        from: clock.describe('The time of day at which the period opens, as HH:MM.'),
        to: closingClock.describe(
          'The time of day at which it closes, as HH:MM. If not later than `from`, it is on the next day.',
        ),
      }),
    )
    .min(1)
    .max(50)
    .describe('The periods of the week in which a node may start upgrading.'),
  min_left_minutes: z
    .number()
    .int()
    .min(0)
    .max(1440)
    .default(0)
    .describe('No node starts upgrading when fewer than this many minutes of the window remain. Default: 0.'),
};

/** Weekly periods in the local time of a time zone (`WeeklyWindow` of weekly-window.ts). */
export const weeklyWindowSchema = z.strictObject(weeklyWindow).meta({ id: 'WeeklyWindow' });

export const maintenanceWindowSchema = z
  .strictObject({
    scope: policyScopeSchema.default({}).describe('The nodes that the window covers. Default: all nodes.'),
    ...weeklyWindow,
  })
  .meta({
    id: 'MaintenanceWindow',
    description: 'The weekly periods in which the nodes of a scope may start upgrading.',
  });
export type MaintenanceWindow = z.infer<typeof maintenanceWindowSchema>;

/** Earlier releases accepted abbreviations such as PST, and what they stored must still be read. */
const storedZone = { time_zone: z.string().max(64).meta({ format: 'time-zone' }).describe(ZONE_DESCRIPTION) };
export const storedWeeklyWindowSchema = z.strictObject({ ...weeklyWindow, ...storedZone });
export const storedMaintenanceWindowSchema = maintenanceWindowSchema.extend(storedZone);
