{{/* The keys of backendSecret that are set, as YAML, by the option that each holds. After --reuse-values, it may be absent. */}}
{{- define "gossamer.backendKeys" -}}
{{- $keys := dig "keys" dict (.Values.backendSecret | default dict) -}}
{{- range $option, $name := dict "auth_secret" "authSecret" "hook_secret" "hookSecret" "api_key" "apiKey" "hook_static_headers" "hookStaticHeaders" }}
{{- with get $keys $name }}
{{ $option }}: {{ quote . }}
{{- end }}
{{- end }}
{{- end }}

{{/* Not empty if the nodes run the application `backend`. */}}
{{- define "gossamer.isBackend" -}}
{{- if eq (dig "app" "chat" (.Values.config | default dict)) "backend" }}true{{ end -}}
{{- end }}

{{/*
The name of the keeper's StatefulSet, or empty if the values give revoked users another place. The keeper is the one node that has a
volume. Ordinary storage serves one machine at a time, so a Deployment, which starts a pod beside the old one, cannot have any.
*/}}
{{- define "gossamer.keeper" -}}
{{- $isNeeded := and (include "gossamer.isBackend" .) (hasPrefix "emptyDir" (include "gossamer.stateVolume" .)) -}}
{{- $isNeeded = and $isNeeded (not (or (include "gossamer.storeSecret" .) .Values.config.store_file .Values.config.cluster_state_dir)) -}}
{{- range .Values.env -}}
{{- $isNeeded = and $isNeeded (not (has .name (list "GOSSAMER_STORE" "GOSSAMER_STORE_FILE" "GOSSAMER_CLUSTER_STATE_DIR" "STATE_DIRECTORY"))) -}}
{{- end -}}
{{- if $isNeeded }}{{ include "gossamer.name" . | trunc 45 | trimSuffix "-" }}-keeper{{ end -}}
{{- end }}

{{/* How long a stopping node may wait for disconnect hooks, in milliseconds. */}}
{{- define "gossamer.hookTimeout" -}}
{{- if include "gossamer.isBackend" . }}{{ .Values.config.hook_timeout | default 5000 | include "gossamer.milliseconds" }}{{ else }}0{{ end -}}
{{- end }}

{{/* Refuses what would expose a secret, or keep the pods from starting. The program checks the rest. */}}
{{- define "gossamer.checkBackend" -}}
{{- $keys := include "gossamer.backendKeys" . | fromYaml -}}
{{- $given := deepCopy (.Values.config | default dict) -}}
{{- $jwks := $given.auth_jwks -}}
{{- range .Values.env -}}
{{- if eq .name "GOSSAMER_AUTH_JWKS" }}{{ $jwks = .value }}{{ end -}}
{{- if has .name (list "GOSSAMER_APP" "GOSSAMER_HOOK_TIMEOUT") -}}
{{- fail (printf "env must not set %s, on which the grace period depends: use config.%s" .name (trimPrefix "GOSSAMER_" .name | lower)) -}}
{{- end -}}
{{- if and .value (has .name (list "GOSSAMER_AUTH_SECRET" "GOSSAMER_HOOK_SECRET" "GOSSAMER_API_KEY" "GOSSAMER_HOOK_STATIC_HEADERS")) -}}
{{- fail (printf "env would show %s in the Deployment: use backendSecret or valueFrom" .name) -}}
{{- end -}}
{{- if and (hasPrefix "GOSSAMER_" .name) (or .valueFrom (and .value (not (has (toString .value) (list "false" "0"))))) -}}
{{- $_ := set $given (trimPrefix "GOSSAMER_" .name | lower) true -}}
{{- end -}}
{{- end -}}

{{- if ne (empty $keys) (empty (dig "existingSecret" "" (.Values.backendSecret | default dict))) -}}
{{- fail "backendSecret needs both existingSecret and at least one of its keys" -}}
{{- end -}}
{{- range $option := list "auth_secret" "hook_secret" "api_key" "hook_static_headers" -}}
{{- $hasFile := get $given (print $option "_file") -}}
{{- if and $hasFile (hasKey $keys $option) -}}
{{- fail (printf "%s_file must not be set, because backendSecret.keys supplies that file" $option) -}}
{{- end -}}
{{- if or $hasFile (hasKey $keys $option) -}}
{{- $_ := set $given $option true -}}
{{- end -}}
{{- end -}}

{{- if not (include "gossamer.isBackend" .) -}}
{{- range list "auth_secret" "hook_secret" "api_key" "hook_static_headers" "auth_jwks" "auth_anonymous" "hooks" "hook_url" "join_rooms" "presence_rooms" "whisper_rooms" -}}
{{- if get $given . -}}
{{- fail (printf "the chat does not use %s: set config.app to backend" .) -}}
{{- end -}}
{{- end -}}
{{- else if not .Values.envFrom -}}{{/* which may hold any option */}}
{{- if not (has (list $given.hooks $given.hook_url $given.hook_secret | compact | len) (list 0 3)) -}}
{{- fail "config.hooks, config.hook_url and backendSecret.keys.hookSecret: give all three or none" -}}
{{- end -}}
{{- $connects := or (kindIs "bool" $given.hooks) (regexMatch `\bconnect\b` (toJson $given.hooks)) -}}
{{- if not (or $given.auth_secret $given.auth_jwks $given.auth_anonymous $connects) -}}
{{- fail "nobody would be admitted: give backendSecret.keys.authSecret, config.auth_jwks, the hook connect or config.auth_anonymous" -}}
{{- end -}}
{{- if and $given.auth_jwks (not $given.auth_audience) -}}
{{- fail "config.auth_jwks needs config.auth_audience" -}}
{{- end -}}
{{- if and (regexMatch `(?i)^https?://` (toString $jwks)) (not $given.auth_issuer) -}}
{{- fail "a URL in config.auth_jwks needs config.auth_issuer" -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
Not empty if the clients' port answers /readyz for the Ingress. An ALB and GKE's balancer probe that port, by default at /, where
the application `backend` answers 404. The kubelet's probe has no PROXY header, so proxy_protocol turns this off.
*/}}
{{- define "gossamer.hasPublicProbes" -}}
{{- $options := .Values.config | default dict -}}
{{- $isOn := and (include "gossamer.isBackend" .) .Values.ingress.enabled (not $options.proxy_protocol) -}}
{{- $isOn = and $isOn (eq (toString (dig "public_probes" true $options)) "true") -}}
{{- range .Values.env -}}
{{- $isOn = and $isOn (not (has .name (list "GOSSAMER_PUBLIC_PROBES" "GOSSAMER_PROXY_PROTOCOL"))) -}}
{{- end -}}
{{- if $isOn }}true{{ end -}}
{{- end }}

{{/* The annotations of the Ingress, as YAML. If the user has set up the ALB's health check, it stays as it is. */}}
{{- define "gossamer.ingressAnnotations" -}}
{{- $annotations := deepCopy .Values.ingress.annotations -}}
{{- $names := keys $annotations .Values.service.annotations | join " " -}}
{{- if and (include "gossamer.hasPublicProbes" .) (not (regexMatch `alb\.ingress\.kubernetes\.io/(healthcheck-path|success-codes)` $names)) -}}
{{- $_ := set $annotations "alb.ingress.kubernetes.io/healthcheck-path" "/readyz" -}}
{{- end -}}
{{- with $annotations }}{{ toYaml . }}{{ end -}}
{{- end }}
