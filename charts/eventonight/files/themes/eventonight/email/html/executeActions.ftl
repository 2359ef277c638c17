<#import "template.ftl" as layout>
<@layout.actionEmail heading=msg("executeActionsSubject") introduction=msg("passwordResetIntroduction", realmName)/>
