<#import "template.ftl" as layout>
<@layout.actionEmail heading=msg("passwordResetSubject") introduction=msg("passwordResetIntroduction", realmName)/>
