import type { FieldError } from '@hoodcloud/contracts/http/problem';
import { Alert, Button, Group, Modal, Stack, Text, Textarea } from '@mantine/core';
import { useMutation, useQueryClient } from '@tanstack/react-query';
import { type FormEvent, type ReactNode, useState } from 'react';
import { type ApiClient, ApiError, type Seen } from '../api/api-client.ts';
import { useLive } from '../live/live.tsx';
import { useIdentity } from '../session/identity.tsx';
import { useSession } from '../session/session.tsx';
import {
  type Answering,
  type Answers,
  isWide,
  type QuestionField,
  QuestionFields,
  useAnswers,
} from './question-fields.tsx';

/** HTTP 412: the resource changed after the user last saw it. */
const CHANGED = 412;

type Body = Readonly<Record<string, unknown>>;

interface Dialog {
  readonly title: string;
  readonly consequence: string;
  readonly button: string;
  readonly grave?: boolean;
  /** A plan to review first. Its own inputs add answers. */
  readonly details?: (answering: Answering) => ReactNode;
  /** Inputs to show above the reason. */
  readonly fields?: readonly QuestionField[];
  /** The API records no reason for this action, so none is asked for. */
  readonly withoutReason?: boolean;
}

interface Post {
  /** The API path of the action. */
  readonly path: string;
  /** Request fields other than the reason; a function if they depend on the inputs. */
  readonly body?: Body | ((answers: Answers) => Body);
  /** The version the user saw when the dialog opened. Without it, the request is unconditional. */
  readonly seen?: Seen | null;
}

interface Custom {
  /** Performs an action that is not a single POST. The message of any error is shown. */
  readonly send: (api: ApiClient, answers: Answers, reason: string) => Promise<unknown>;
}

/** The content of the confirmation dialog for an action. */
export type Question = Dialog & (Post | Custom);

function send(question: Question, api: ApiClient, answers: Answers, reason: string): Promise<unknown> {
  if ('send' in question) return question.send(api, answers, reason);
  const { path, body, seen } = question;
  return api.post(path, { ...(typeof body === 'function' ? body(answers) : body), reason }, seen);
}

/** Explains an action, asks for a reason and sends the request. Errors are shown in the dialog. */
export function AskReason({ question, onClose }: { readonly question: Question | null; readonly onClose: () => void }) {
  return (
    // Built from parts because Modal's header element would be a second banner landmark. The scroll lock is off because
    // the Content Security Policy blocks the style it injects.
    <Modal.Root
      opened={question !== null}
      onClose={onClose}
      centered
      lockScroll={false}
      size={question?.details || isWide(question?.fields ?? []) ? 'lg' : 'md'}
      classNames={{ inner: 'question-frame' }}
    >
      <Modal.Overlay />
      <Modal.Content>
        <Modal.Body>
          {question !== null && <Form key={question.title} question={question} onClose={onClose} />}
        </Modal.Body>
      </Modal.Content>
    </Modal.Root>
  );
}

/** The message of a schema error, such as `must be after from`, makes sense only with its field. */
function detailOf({ field, message }: FieldError): string {
  return field.startsWith('body.') || field.startsWith('params.')
    ? `${field.split('.').slice(1).join('.')}: ${message}`
    : message;
}

/** An error's message followed by its details. */
function messagesOf(error: Error): string {
  const details = error instanceof ApiError ? error.errors.map(detailOf) : [];
  return [error.message, ...details].join(' ');
}

function Form({ question, onClose }: { readonly question: Question; readonly onClose: () => void }) {
  const { api } = useSession();
  const client = useQueryClient();
  const actor = useIdentity()?.actor;
  const live = useLive().kind === 'live';
  const [reason, setReason] = useState('');
  const { fields = [], withoutReason = false } = question;
  const { answers, answer, complete } = useAnswers(fields);
  const order = useMutation<unknown, Error, string>({
    mutationFn: (why) => send(question, api, answers, why),
    onSuccess: onClose,
    onSettled: () => void client.invalidateQueries(),
  });
  const changed = order.error instanceof ApiError && order.error.status === CHANGED;
  const submit = (event: FormEvent) => {
    event.preventDefault();
    if (live && !changed) order.mutate(reason.trim());
  };
  return (
    <form onSubmit={submit}>
      <Stack>
        <Modal.Title fw={700}>{question.title}</Modal.Title>
        <Text>{question.consequence}</Text>
        {question.details?.({ answers, answer })}
        <QuestionFields fields={fields} answers={answers} answer={answer} />
        {!withoutReason && (
          <Textarea
            label="Reason"
            description={`Recorded in the audit log with your name${actor === undefined ? '' : `, ${actor}`}.`}
            value={reason}
            onChange={(event) => setReason(event.currentTarget.value)}
            required
            maxLength={500}
            data-autofocus={fields.length === 0 || undefined}
          />
        )}
        {order.error !== null && (
          <Alert
            color="red"
            variant="outline"
            role="alert"
            title={changed ? 'Not applied: it changed in the meantime' : 'Request failed'}
          >
            {messagesOf(order.error)}
          </Alert>
        )}
        {!live && (
          <Alert color="orange" variant="outline" role="alert" title="Connection lost">
            Actions are disabled until the connection is restored.
          </Alert>
        )}
        <Group justify="flex-end">
          <Button variant="default" onClick={onClose}>
            {changed ? 'Review changes' : 'Close'}
          </Button>
          <Button
            type="submit"
            color={question.grave ? 'red.8' : 'indigo.7'}
            loading={order.isPending}
            disabled={(!withoutReason && reason.trim() === '') || !complete || !live || changed}
          >
            {question.button}
          </Button>
        </Group>
      </Stack>
    </form>
  );
}
