<#import "template.ftl" as layout>
<@layout.actionEmail heading=msg("emailVerificationSubject") introduction=msg("verificationIntroduction", realmName)/>
