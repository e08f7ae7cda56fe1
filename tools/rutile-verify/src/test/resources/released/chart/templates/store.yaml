{{ include "rutile.server" (dict "root" . "role" "store") }}
