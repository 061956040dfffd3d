// Keeps a translated page true. A browser that translates swaps the page's text nodes for its own, and Preact
// goes on writing to the old ones, which nobody sees: amounts, stages and heights would stand still.
import { Fragment, isValidElement, options, type ComponentChildren } from 'preact';

/** From the first sign of a translation on, an element whose text changes is made anew, and so translated again. */
export function followTranslation(): void {
  const observer = new MutationObserver((changes) => {
    // Chrome puts its texts into font elements; others change the document's language.
    if (!changes.some((c) => c.type === 'attributes' || [...c.addedNodes].some((node) => node.nodeName === 'FONT'))) return;
    observer.disconnect();
    keyByText();
  });
  observer.observe(document, { subtree: true, childList: true, attributeFilter: ['lang'] });
}

function keyByText(): void {
  const next = options.vnode;
  options.vnode = (vnode) => {
    // A label stays, since somebody may be typing in its field.
    const text = typeof vnode.type === 'string' && vnode.type !== 'label' ? textOf(vnode.props.children) : '';
    if (text.trim() !== '') vnode.key = `${String(vnode.key)} ${text}`;
    next?.(vnode);
  };
}

/** The text that stands directly in an element. */
function textOf(children: ComponentChildren): string {
  if (Array.isArray(children)) return children.map(textOf).join('');
  if (isValidElement(children)) return children.type === Fragment ? textOf(children.props.children) : '';
  return typeof children === 'string' || typeof children === 'number' ? String(children) : '';
}
