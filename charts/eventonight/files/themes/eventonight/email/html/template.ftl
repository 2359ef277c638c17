<#-- Generated; see scripts/generate. -->
<#macro emailLayout>
<!DOCTYPE html><html lang="${locale.language}"><head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta name="format-detection" content="telephone=no">
<title>${realmName}</title>
<style>@media (prefers-color-scheme: dark) {
  .page { background-color: #080c16 !important; }
  .card { background-color: #121826 !important; }
  .brand, .card, .details { color: #f3efe6 !important; }
  .muted { color: #aab0bf !important; }
  .link { color: ${msg('accentOnDark')} !important; }
  .ticket { border-color: #4a5268 !important; }
}</style>
</head>
<body class="page" style="margin:0;padding:0;-webkit-text-size-adjust:100%;background-color:#f7f3eb">
<table class="page" role="presentation" width="100%" style="border-spacing:0;background-color:#f7f3eb"><tbody><tr><td class="gutter" align="center" style="padding:16px 12px">
<!--[if mso]><table role="presentation" width="560"><tr><td><![endif]-->
<table class="column" role="presentation" width="100%" style="border-spacing:0;max-width:560px;table-layout:fixed">
<tbody><tr><td class="brand" style="font-family:-apple-system, 'Segoe UI', Roboto, Helvetica, Arial, sans-serif;text-align:left;overflow-wrap:break-word;padding:4px 20px 14px;color:#121829;font-size:19px;font-weight:800">${realmName}</td></tr>
<tr><td class="card" style="font-family:-apple-system, 'Segoe UI', Roboto, Helvetica, Arial, sans-serif;text-align:left;overflow-wrap:break-word;padding:22px 20px 10px;border-top:4px solid ${msg('accentFill')};border-radius:14px;background-color:#fffdf9;color:#121829;font-size:16px;line-height:1.5">
<h1 style="margin:0 0 16px;font-size:24px;line-height:1.25">${realmName}</h1>
<#nested>
</td></tr>
</tbody></table>
<!--[if mso]></td></tr></table><![endif]-->
</td></tr></tbody></table>
</body></html>
</#macro>
<#macro actionEmail heading introduction>
<#local label = msg("actionLabel")>
<#local footer = msg("actionFooter", linkExpirationFormatter(linkExpiration))>
<!DOCTYPE html><html lang="${locale.language}"><head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta name="format-detection" content="telephone=no">
<title>${heading}</title>
<style>@media (prefers-color-scheme: dark) {
  .page { background-color: #080c16 !important; }
  .card { background-color: #121826 !important; }
  .brand, .card, .details { color: #f3efe6 !important; }
  .muted { color: #aab0bf !important; }
  .link { color: ${msg('accentOnDark')} !important; }
  .ticket { border-color: #4a5268 !important; }
}</style>
</head>
<body class="page" style="margin:0;padding:0;-webkit-text-size-adjust:100%;background-color:#f7f3eb">
<table class="page" role="presentation" width="100%" style="border-spacing:0;background-color:#f7f3eb"><tbody><tr><td class="gutter" align="center" style="padding:16px 12px">
<!--[if mso]><table role="presentation" width="560"><tr><td><![endif]-->
<table class="column" role="presentation" width="100%" style="border-spacing:0;max-width:560px;table-layout:fixed">
<tbody><tr><td class="brand" style="font-family:-apple-system, 'Segoe UI', Roboto, Helvetica, Arial, sans-serif;text-align:left;overflow-wrap:break-word;padding:4px 20px 14px;color:#121829;font-size:19px;font-weight:800">${realmName}</td></tr>
<tr><td class="card" style="font-family:-apple-system, 'Segoe UI', Roboto, Helvetica, Arial, sans-serif;text-align:left;overflow-wrap:break-word;padding:22px 20px 10px;border-top:4px solid ${msg('accentFill')};border-radius:14px;background-color:#fffdf9;color:#121829;font-size:16px;line-height:1.5">
<h1 style="margin:0 0 16px;font-size:24px;line-height:1.25">${heading}</h1>
<p style="margin:0 0 14px">${introduction}</p>
<table class="action" role="presentation" style="border-spacing:0;margin:6px 0 18px"><tbody><tr><td class="button" style="font-family:-apple-system, 'Segoe UI', Roboto, Helvetica, Arial, sans-serif;text-align:left;overflow-wrap:break-word;border-radius:24px;background-color:${msg('accentFill')};mso-padding-alt:12px 24px"><a href="${link}" style="display:inline-block;padding:12px 24px;color:${msg('accentOnFill')};font-size:16px;font-weight:700;text-decoration:none">${label}</a></td></tr></tbody></table>
</td></tr>
<tr><td class="footer muted" style="font-family:-apple-system, 'Segoe UI', Roboto, Helvetica, Arial, sans-serif;text-align:left;overflow-wrap:break-word;padding:18px 20px 0;color:#555b6b;font-size:13px;line-height:1.5">
<p style="margin:0 0 14px">${footer}</p>
</td></tr>
</tbody></table>
<!--[if mso]></td></tr></table><![endif]-->
</td></tr></tbody></table>
</body></html>
</#macro>
