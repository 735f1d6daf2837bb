{{/* Leaves room for "-peers" in the 63 characters of a service's name, which may have no dots. */}}
{{- define "gossamer.name" -}}
{{- $name := contains "gossamer" .Release.Name | ternary .Release.Name (printf "%s-gossamer" .Release.Name) -}}
{{- if not (regexMatch "^[a-z]" $name) -}}
{{- fail "the release's name must begin with a letter, because the names of its services do" -}}
{{- end -}}
{{- $name | replace "." "-" | trunc 57 | trimSuffix "-" -}}
{{- end }}

{{- define "gossamer.selector" -}}
app.kubernetes.io/name: gossamer
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "gossamer.labels" -}}
{{ include "gossamer.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "gossamer.metadata" -}}
name: {{ include "gossamer.name" . }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "gossamer.labels" . | nindent 2 }}
{{- end }}

{{- define "gossamer.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{- define "gossamer.image" -}}
{{- with .Values.image -}}
{{ .repository }}{{ if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end -}}
{{- end }}

{{/*
The number of pods under an autoscaler. Dropping a field that Helm has set resets it to 1, so the live number stays in the
manifest. Once the autoscaler owns the field, a server-side apply must leave it out, or a rollback would conflict.
*/}}
{{- define "gossamer.keptReplicas" -}}
{{- if .Values.autoscaling.enabled -}}
{{- with lookup "apps/v1" "Deployment" .Release.Namespace (include "gossamer.name" .) -}}
{{- $released := false -}}
{{- range .metadata.managedFields -}}
{{- if and (eq .manager "helm") (eq .operation "Apply") -}}
{{- $released = not (hasKey (dig "f:spec" dict .fieldsV1) "f:replicas") -}}
{{- end -}}
{{- end -}}
{{- if not $released -}}
{{- .spec.replicas | default $.Values.autoscaling.minReplicas | int -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
The Secret and the key with the cluster's secret, as YAML. Their origin is `user`, `generated`, or `stored` if the release has its
secret in a Secret of its own name. A new secret would split the cluster during a roll, so that one stays, even if its key is renamed.
A Secret of the release also stays if existingSecret names it, or Helm would delete it.
*/}}
{{- define "gossamer.clusterSecret" -}}
{{- $name := include "gossamer.name" . -}}
{{- $generated := print $name "-generated" -}}
{{- $existing := .Values.clusterSecret.existingSecret -}}
{{- $key := .Values.clusterSecret.key -}}
{{- $live := lookup "v1" "Secret" .Release.Namespace $name -}}
{{- $isOwn := eq (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live) .Release.Name -}}
{{- if and $isOwn $live.data (has $existing (list "" $name)) -}}
{{- dict "origin" "stored" "name" $name "key" $key "value" (get $live.data $key | default (values $live.data | first)) | toYaml -}}
{{- else if has $existing (list "" $generated) -}}
{{- dict "origin" "generated" "name" $generated "key" "token" | toYaml -}}
{{- else -}}
{{- dict "origin" "user" "name" $existing "key" $key | toYaml -}}
{{- end -}}
{{- end }}

{{/* The source of the volume for revoked users. Empty if extraVolumeMounts has that folder. */}}
{{- define "gossamer.stateVolume" -}}
{{- $persistence := .Values.persistence | default dict -}}
{{- $mounted := false -}}
{{- range .Values.extraVolumeMounts -}}
{{- $mounted = or $mounted (eq (clean .mountPath) "/var/lib/gossamer") -}}
{{- end -}}
{{- if and $persistence.existingClaim (not $persistence.enabled) -}}
{{- fail "persistence.existingClaim needs persistence.enabled" -}}
{{- else if and $persistence.enabled $mounted -}}
{{- fail "persistence.enabled mounts /var/lib/gossamer: remove that from extraVolumeMounts" -}}
{{- else if $persistence.enabled -}}
persistentVolumeClaim: {claimName: {{ $persistence.existingClaim | default (include "gossamer.name" .) | quote }}}
{{- else if not $mounted -}}
emptyDir: {}
{{- end -}}
{{- end }}

{{/* The class and size of a claim for revoked users. After --reuse-values, persistence may be absent. */}}
{{- define "gossamer.claimedStorage" -}}
{{- $persistence := .Values.persistence | default dict -}}
resources: {requests: {storage: {{ $persistence.size | default "1Gi" }} } }
{{- with $persistence.storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The name of the Secret with the store's URL, or empty. After --reuse-values, storeSecret may be absent. */}}
{{- define "gossamer.storeSecret" -}}
{{- $secret := dig "existingSecret" "" (.Values.storeSecret | default dict) -}}
{{- if and $secret (get (.Values.config | default dict) "store_file") -}}
{{- fail "config.store_file must not be set, because storeSecret supplies that file" -}}
{{- end -}}
{{- range .Values.env -}}
{{- if and $secret (has .name (list "GOSSAMER_STORE" "GOSSAMER_STORE_FILE")) -}}
{{- fail (printf "env must not set %s, because storeSecret supplies the store" .name) -}}
{{- else if and (eq .name "GOSSAMER_STORE") (regexMatch "[@?]" (toString .value)) -}}
{{- fail "env would show the credentials of GOSSAMER_STORE in the Deployment: use storeSecret or valueFrom" -}}
{{- end -}}
{{- end -}}
{{- $secret -}}
{{- end }}

{{/* A variable wins over the file. The chart cannot see a value from envFrom or valueFrom. */}}
{{- define "gossamer.membersMin" -}}
{{- $count := get (.Values.config | default dict) "cluster_members_min" -}}
{{- range .Values.env -}}
{{- if and (eq .name "GOSSAMER_CLUSTER_MEMBERS_MIN") .value }}{{ $count = .value }}{{ end -}}
{{- end -}}
{{- max 1 (int $count) -}}
{{- end }}

{{/* A release may still be scaled to zero. */}}
{{- define "gossamer.checkMembersMin" -}}
{{- $wanted := get (.Values.config | default dict) "cluster_members_min" | int -}}
{{- $pods := .Values.autoscaling.enabled | ternary .Values.autoscaling.minReplicas .Values.replicaCount | int -}}
{{- if and $pods (gt $wanted $pods) -}}
{{- fail (printf "config.cluster_members_min is %d, so none of %d pods would be ready: lower it, or run more pods" $wanted $pods) -}}
{{- end -}}
{{- end }}

{{/* Converts a duration such as 20000 or "1.5min" to milliseconds. An empty one gives 0. */}}
{{- define "gossamer.milliseconds" -}}
{{- if kindIs "string" . -}}
{{- $factors := dict "s" 1000 "m" 60000 "min" 60000 "h" 3600000 "d" 86400000 -}}
{{- mulf (regexFind "[0-9.]+" .) (get $factors (regexFind "[a-z]+" .) | default 1) | int64 -}}
{{- else -}}
{{- int64 . -}}
{{- end -}}
{{- end }}

{{/* A handover that makes progress takes up to 120 s, or cluster_handover_time if that is longer. */}}
{{- define "gossamer.handoverSeconds" -}}
{{- $time := get (.Values.config | default dict) "cluster_handover_time" -}}
{{- range .Values.env -}}
{{- if and (eq .name "GOSSAMER_CLUSTER_HANDOVER_TIME") .value }}{{ $time = .value }}{{ end -}}
{{- end -}}
{{ max 120 (div (add (include "gossamer.milliseconds" ($time | default 0)) 999) 1000) }}
{{- end }}

{{/* Besides its drain and its handover, a node needs up to 15 s to leave the cluster. Then come its last hooks. */}}
{{- define "gossamer.graceSeconds" -}}
{{- $hooks := div (add (include "gossamer.hookTimeout" .) 999) 1000 -}}
{{ add .Values.drain.delaySeconds .Values.drain.timeSeconds (include "gossamer.handoverSeconds" .) 15 $hooks }}
{{- end }}

{{/* JSON values are valid TOML. toToml would write whole numbers as 1000.0, which the program refuses. */}}
{{- define "gossamer.config" -}}
{{- $options := deepCopy (.Values.config | default dict) }}
{{- if and (include "gossamer.isBackend" .) (eq (toString $options.web_dir) "/usr/share/gossamer/web") }}
{{- $_ := unset $options "web_dir" }}{{/* the chat's page */}}
{{- end }}
{{- range $option, $_ := include "gossamer.backendKeys" . | fromYaml }}
{{- $_ := set $options (print $option "_file") (print "/run/backend/" $option) }}
{{- end }}
{{- if include "gossamer.hasPublicProbes" . }}
{{- $_ := set $options "public_probes" true }}
{{- end }}
{{- if include "gossamer.storeSecret" . }}
{{- $_ := set $options "store_file" "/run/store/url" }}
{{- end }}
{{- range $option, $value := $options }}
{{ $option }} = {{ toJson $value }}
{{- end }}
{{- end }}

{{/*
The name of the Secret that replaces the ConfigMap if `config` has a password, or a URL that may have credentials. Otherwise empty.
The whole file moves, because a variable would win over envFrom, and would reach programs that do not read `config`.
*/}}
{{- define "gossamer.configSecret" -}}
{{- $options := .Values.config | default dict -}}
{{- if or $options.admin_ui_password (pick $options "redis" "hook_url" "auth_jwks" | toJson | regexMatch "[@?]") -}}
{{ include "gossamer.name" . }}-toml
{{- end -}}
{{- end }}

{{/* Whoever can read a pod can test guesses of a password against this checksum. derivePassword slows that down with scrypt. */}}
{{- define "gossamer.configChecksum" -}}
{{- $text := include "gossamer.config" . -}}
{{- if include "gossamer.configSecret" . -}}
{{- $text = derivePassword 1 "maximum" $text (print .Release.Namespace "/" .Release.Name) "gossamer" -}}
{{- end -}}
{{- sha256sum $text -}}
{{- end }}
