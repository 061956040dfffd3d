/** Puts a text on the clipboard, and reports whether the browser allowed it. Only https and localhost have the clipboard's API. */
export async function copyText(text: string, from: HTMLElement): Promise<boolean> {
  if (isSecureContext) return navigator.clipboard.writeText(text).then(() => true, () => false);
  const field = Object.assign(document.createElement('textarea'), { value: text, readOnly: true, className: 'unseen' });
  from.after(field);
  field.select();
  const copied = document.execCommand('copy');
  field.remove();
  from.focus();
  return copied;
}
