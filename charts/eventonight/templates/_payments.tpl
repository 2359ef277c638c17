{{/* The payouts, fee and currencies of spec.payments, as JSON. Defaults are omitted. */}}
{{- define "etn.settlementSpec" -}}
{{- $payments := .Values.payments -}}
{{- $spec := dict -}}
{{- $mode := dig "payouts" "mode" "manual" $payments -}}
{{- $delayDays := dig "payouts" "delayDays" 3 $payments | int -}}
{{- $debtLimit := dig "payouts" "debtLimit" 500 $payments | int -}}
{{- $isDemo := .Values.seed.enabled -}}
{{- $objectionHours := dig "payouts" "objectionHours" (ternary 0 72 $isDemo) $payments | int -}}
{{- $requireSecondFactor := dig "payouts" "requireSecondFactor" (not $isDemo) $payments -}}
{{- if or (ne $mode "manual") (ne $delayDays 3) (ne $debtLimit 500) (ne $objectionHours 72) (not $requireSecondFactor) -}}
{{- $_ := set $spec "payouts" (dict "mode" $mode "delayDays" $delayDays) -}}
{{- if ne $debtLimit 500 }}{{ $_ := set $spec.payouts "debtLimit" $debtLimit }}{{ end -}}
{{- if ne $objectionHours 72 }}{{ $_ := set $spec.payouts "objectionHours" $objectionHours }}{{ end -}}
{{- if not $requireSecondFactor }}{{ $_ := set $spec.payouts "requireSecondFactor" false }}{{ end -}}
{{- end -}}
{{- /* Values may be numbers or strings, but the resource accepts only strings. */ -}}
{{- $percent := dig "fee" "percent" 0 $payments | toString -}}
{{- $fixed := dict -}}
{{- range $currency, $amount := dig "fee" "fixed" dict $payments -}}
{{- $_ := set $fixed $currency (toString $amount) -}}
{{- end -}}
{{- if or (ne $percent "0") $fixed -}}
{{- $_ := set $spec "fee" (dict "percent" $percent "fixed" $fixed) -}}
{{- end -}}
{{- with $payments.currencies }}{{ $_ := set $spec "currencies" . }}{{ end -}}
{{- toJson $spec -}}
{{- end -}}

{{/* Rejects the payouts, fee and currencies that the API server would reject. */}}
{{- define "etn.settlementChecks" -}}
{{- $spec := include "etn.settlementSpec" . | fromJson -}}
{{- if eq (dig "payouts" "mode" "manual" $spec) "connect" -}}
{{- if eq .Values.payments.provider "none" -}}
{{- fail "payments.payouts.mode is connect: set payments.provider to stripe or simulated" -}}
{{- else if not $spec.currencies -}}
{{- fail "payments.payouts.mode is connect: set payments.currencies to the currencies that your Stripe account settles in" -}}
{{- end -}}
{{- end -}}
{{- if not (regexMatch `^(50(\.00?)?|[1-4]?[0-9](\.[0-9]{1,2})?)$` (dig "fee" "percent" "0" $spec)) -}}
{{- fail "payments.fee.percent: expected a number from 0 to 50 with at most two decimals" -}}
{{- end -}}
{{- range $currency, $amount := dig "fee" "fixed" dict $spec -}}
{{- if not (regexMatch `^(0|[1-9][0-9]{0,4})(\.[0-9]{1,2})?$` $amount) -}}
{{- fail (printf "payments.fee.fixed.%s: expected a number from 0 to 99999.99 with at most two decimals" $currency) -}}
{{- else if and $spec.currencies (not (has $currency $spec.currencies)) -}}
{{- fail (printf "payments.fee.fixed.%s: add this currency to payments.currencies, or remove its fee" $currency) -}}
{{- end -}}
{{- end -}}
{{- end -}}
