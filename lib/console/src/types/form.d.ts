// What a `Form` passes to its `onSubmit` after the values; kit/form.js explains it.
interface FormContext {
  changes: Record<string, string>;
  ask(question: string, answer: string): void;
}
