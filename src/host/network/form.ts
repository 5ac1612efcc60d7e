/**
 * Parses URL-encoded forms and query strings that come from clients. URLSearchParams can take time
 * that is quadratic in the number of fields, so the fields are counted first.
 */
import { ServiceError } from '../../base/errors.ts';
import { FORM_FIELDS_MAX } from '../../base/limits/requests.ts';

/** Throws ValidationException if the form has more than FORM_FIELDS_MAX fields. */
export function parseForm(body: Uint8Array): URLSearchParams {
  const form = Buffer.from(body).toString('utf8');
  if (hasTooManyFields(form)) throw tooManyFields();
  return new URLSearchParams(form);
}

/** Counts empty fields as well, and stops counting at the limit. */
export function hasTooManyFields(form: string): boolean {
  let fields = 1;
  for (let at = form.indexOf('&'); at >= 0; at = form.indexOf('&', at + 1)) {
    if (++fields > FORM_FIELDS_MAX) return true;
  }
  return false;
}

export function tooManyFields(): ServiceError {
  return new ServiceError(
    'ValidationException',
    `A query string or form may have at most ${FORM_FIELDS_MAX} fields.`,
  );
}
