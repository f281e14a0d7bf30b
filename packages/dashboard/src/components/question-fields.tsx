import { NativeSelect, Textarea, TextInput } from '@mantine/core';
import { useState } from 'react';
import './question.css';

/** One input of a confirmation dialog. */
export interface QuestionField {
  /** The key of its answer. */
  readonly name: string;
  readonly label: string;
  readonly description?: string;
  /** Default: the first choice, or empty. */
  readonly initial?: string;
  /** Makes it a drop-down list instead of a text field. */
  readonly choices?: readonly { readonly value: string; readonly label: string }[];
  readonly optional?: boolean;
  readonly placeholder?: string;
  /** `time` is a local date and time, `2026-12-05T22:00`. Default: one line of text. */
  readonly type?: 'time' | 'lines';
}

/** The value of each input, by its name. */
export type Answers = Readonly<Record<string, string>>;

export interface Answering {
  readonly answers: Answers;
  readonly answer: (name: string, value: string) => void;
}

/** Keeps the values of a dialog's inputs. `complete` is false while a required one is empty. */
export function useAnswers(fields: readonly QuestionField[]): Answering & { readonly complete: boolean } {
  const [answers, setAnswers] = useState<Answers>(() =>
    Object.fromEntries(fields.map(({ name, initial, choices }) => [name, initial ?? choices?.[0]?.value ?? ''])),
  );
  return {
    answers,
    answer: (name, value) => setAnswers((before) => ({ ...before, [name]: value })),
    complete: fields.every(({ name, optional, choices }) => optional || choices || answers[name]?.trim()),
  };
}

/** Whether the dialog needs room for two columns, or for long lines. */
export function isWide(fields: readonly QuestionField[]): boolean {
  return fields.length > 3 || fields.some(({ type }) => type === 'lines');
}

/** The inputs of a confirmation dialog. */
export function QuestionFields({ fields, answers, answer }: Answering & { readonly fields: readonly QuestionField[] }) {
  const inputs = fields.map(({ name, label, description, choices, placeholder, type, optional = false }) => {
    const input = {
      label,
      description,
      value: answers[name] ?? '',
      onChange: (event: { currentTarget: { value: string } }) => answer(name, event.currentTarget.value),
    };
    if (choices) return <NativeSelect key={name} {...input} data={choices} />;
    const text = { ...input, placeholder, required: !optional };
    if (type === 'lines')
      return (
        <Textarea key={name} {...text} rows={optional ? 2 : 8} classNames={{ root: 'question-lines', input: 'mono' }} />
      );
    return <TextInput key={name} {...text} type={type === 'time' ? 'datetime-local' : 'text'} />;
  });
  return inputs.length > 0 && <div className="question-fields">{inputs}</div>;
}
