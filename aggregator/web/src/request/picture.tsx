// A QR code, dark on light in every theme: not all cameras read it the other way round.
import { useMemo } from 'preact/hooks';
import { qrOf } from './qr.ts';

export function QRPicture({ text }: { text: string }) {
  const { path, from, size } = useMemo(() => qrOf(text), [text]);
  return (
    <svg class="qr" viewBox={`${from} ${from} ${size} ${size}`} role="img" aria-label="QR code of the payment request" shape-rendering="crispEdges">
      <rect x={from} y={from} width={size} height={size} fill="#fff" /><path d={path} fill="#000" />
    </svg>
  );
}
