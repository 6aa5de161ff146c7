package main

import (
	"debug/buildinfo"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// builtTargets returns the targets that have an archive in dist.
func builtTargets() (names []string) {
	for _, t := range allTargets {
		if _, err := os.Stat(archiveOf(t)); err == nil {
			names = append(names, t.String())
		}
	}
	return names
}

func archiveOf(t target) string {
	return inCheckout("dist/edri_" + checkout().version + "_" + t.os + "_" + t.arch + ".tar.gz")
}

func TestAnotherCheckoutGivesTheSameBytes(t *testing.T) {
	dir, cache := t.TempDir(), ""
	if os.Getenv("EDRI_SOAK") != "" {
		cache = "GOCACHE=" + dir + "/cache"
	}
	runWithin(t, time.Hour, inCheckout("."), `
		umask 077
		git clone --quiet . `+dir+`/other
		git diff --binary HEAD | git -C `+dir+`/other apply --allow-empty
		git ls-files -z --others --exclude-standard | xargs -0r cp --parents -t `+dir+`/other
		mkdir `+dir+`/tmp
		export TZ=Asia/Kathmandu LC_ALL=C TMPDIR=`+dir+`/tmp GOFLAGS=-tags=other `+cache+`
		make -C `+dir+`/other dist TARGETS=`+strings.Join(builtTargets(), ",")+`
		diff dist/SHA256SUMS `+dir+`/other/dist/SHA256SUMS`)
}

func TestTheArchiveInstallsWithManualAndCompletions(t *testing.T) {
	run(t, inCheckout("."), "export HOME="+t.TempDir()+"\n"+installBlocks("Archives")[0]+`
		[ "$(ls dist | wc -l)" = $(($(wc -l <dist/SHA256SUMS) + 1)) ]
		cd ~/.local
		ls share/doc/edri/{manual/index.html,manual/CHANGELOG.html,manual/docs/incidents/restore.html,examples/events.ndjson}
		for program in edri edri-server; do
			bin/$program --version | grep -F "$program v`+checkout().version+` (revision `+checkout().revision+` of 2"
			(. share/bash-completion/completions/$program; complete -p $program)
			grep "^#compdef $program" share/zsh/site-functions/_$program
			grep "^complete -c $program " share/fish/vendor_completions.d/$program.fish
		done
		export MANPATH=$PWD/share/man MANWIDTH=200 LC_ALL=C.UTF-8
		man edri-events-append | grep -F -e "--data '{\"total\":7}'"
		man edri-events-append | grep -F -A 1 -e '--type string' | grep 'type of the event'
		man edri-server-run | grep -F '14  the node was removed'
		[ "$(ls share/man/man1 | wc -l)" -gt 100 ]
		lexgrog share/man/man1/* >/dev/null
		[ -z "$(zcat share/man/man1/* | groff -man -ww -z 2>&1 | tee /dev/stderr)" ]`)
}

func TestTheTourNeedsNeitherGoNorACheckout(t *testing.T) {
	run(t, tourFolder(t), `
		go() { false; }
		tar --strip-components 1 -xzf `+archiveOf(host)+`
		PATH=$PWD/bin:$PATH
		grep -Eoh '(^|[ >(/])(bin|examples|deploy)/[a-z][a-z/.]*[a-z]' manual/docs/{guides/*/*,start/three-nodes,start/tour}.html |
			grep -o '[a-z].*' | grep -v txt$ | xargs ls -d
		(edri-server dev &)
	`+tour(), offline...)
}

// The linker's own record says which modules and which platform a binary has.
func TestEachArchiveHasItsPlatformAndListsItsModules(t *testing.T) {
	for _, target := range must(parseTargets(strings.Join(builtTargets(), ","))) {
		dir := t.TempDir()
		run(t, dir, "tar --strip-components 1 -xzf "+archiveOf(target))
		list := string(must(os.ReadFile(filepath.Join(dir, "share/doc/edri", dependenciesFile))))
		for _, program := range programs {
			info := must(buildinfo.ReadFile(filepath.Join(dir, "bin", program)))
			for _, want := range []string{"GOOS=" + target.os, "GOARCH=" + target.arch, "CGO_ENABLED=0", "-trimpath=true"} {
				if !strings.Contains(info.String(), "\t"+want+"\n") {
					t.Errorf("%s for %s was not built with %s", program, target, want)
				}
			}
			if len(info.Deps) == 0 {
				t.Errorf("%s for %s names no module", program, target)
			}
			for _, m := range info.Deps {
				row := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(m.Path) + ` +` + regexp.QuoteMeta(m.Version) + ` +\w`)
				if !row.MatchString(list) || !strings.Contains(list, "\n==== "+m.Path+" ") {
					t.Errorf("%s lacks the row or the licence of %s %s", dependenciesFile, m.Path, m.Version)
				}
			}
		}
	}
}
