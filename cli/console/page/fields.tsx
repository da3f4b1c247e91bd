import type { ComponentChildren, JSX } from "preact";
import { useId } from "preact/hooks";

export type FormValues = Readonly<Record<string, string>>;

export interface FormState {
  readonly fields: FormValues;
  readonly set: (name: string, value: string) => void;
}

interface FieldProps extends FormState {
  readonly name: string;
  readonly label: string;
  readonly hint?: ComponentChildren;
}

export function TextField(
  props: FieldProps & { readonly placeholder?: string; readonly lines?: number },
): JSX.Element {
  const { fields, set, name, label, hint, placeholder, lines } = props;
  const id = useId();
  const common = {
    id,
    name,
    placeholder,
    value: fields[name] ?? "",
    autocomplete: "off",
    spellcheck: false,
    ...(hint !== undefined && { "aria-describedby": `${id}-hint` }),
    onInput: ({ currentTarget }: { readonly currentTarget: HTMLInputElement | HTMLTextAreaElement }) =>
      set(name, currentTarget.value),
  };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {lines === undefined ? <input type="text" {...common} /> : <textarea rows={lines} {...common} />}
      {hint !== undefined && (
        <p class="hint" id={`${id}-hint`}>
          {hint}
        </p>
      )}
    </div>
  );
}

export interface RadioOption {
  readonly value: string;
  readonly label: string;
  readonly hint?: string;
}

/** The first choice is selected by default. */
export function RadioGroup({
  fields,
  set,
  name,
  label,
  choices,
}: FieldProps & { readonly choices: readonly RadioOption[] }) {
  const chosen = fields[name] ?? choices[0]?.value;
  return (
    <fieldset class="field">
      <legend>{label}</legend>
      {choices.map(({ value, label: text, hint }) => (
        <label key={value} class="choice">
          <input
            type="radio"
            {...{ name, value, checked: chosen === value }}
            onChange={() => set(name, value)}
          />
          <span>
            {text}
            {hint !== undefined && <span class="hint">{hint}</span>}
          </span>
        </label>
      ))}
    </fieldset>
  );
}
