<#-- The operator stores the colours of spec.branding as the realm's texts. css/night.css uses them. -->
<#macro content>
<style>
  :root {
    --lamp: ${msg("accentFill")};
    --on-lamp: ${msg("accentOnFill")};
    --accent: ${msg("accentOnLight")};
  }

  :root.pf-v5-theme-dark {
    --accent: ${msg("accentOnDark")};
  }
</style>
</#macro>
