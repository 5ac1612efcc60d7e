/** A file picker for imports, as an alternative to drag and drop. */
import { takeFiles } from './dropped-file.ts';

export function FileButton() {
  return (
    <label class="file">
      Import a file
      <input
        type="file"
        multiple
        onChange={({ currentTarget }) => {
          void takeFiles(currentTarget.files ?? []);
          currentTarget.value = '';
        }}
      />
    </label>
  );
}
