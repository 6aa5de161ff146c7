package main

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	"github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	"github.com/goreleaser/nfpm/v2/rpm"
)

const (
	summary     = "replicated event store, router and workflow engine"
	description = "edri stores events and keys, delivers events exactly once, keeps schedules and\n" +
		"runs durable workflows. A cluster has one, three or five nodes and needs no\n" +
		"other database. This package has the node and the command line."
)

func (d *dist) writeDeb(t target, binaries []file) error {
	shared := slices.Clone(d.shared)
	for i, f := range shared { // Debian's zsh reads another folder
		shared[i].path = strings.Replace(f.path, "zsh/site-functions", "zsh/vendor-completions", 1)
	}
	info, err := d.linuxPackage(t, slices.Concat(under("bin", binaries), shared))
	if err != nil {
		return err
	}
	info.Description = summary + "\n" + description
	info.Depends, info.Recommends = []string{"passwd"}, []string{"ca-certificates"}
	return d.write(fmt.Sprintf("edri_%s_%s.deb", d.version, t.arch), func(w io.Writer) error { return deb.Default.Package(info, w) })
}

func (d *dist) writeRPM(t target, binaries []file) error {
	info, err := d.linuxPackage(t, slices.Concat(under("bin", binaries), d.shared))
	if err != nil {
		return err
	}
	info.Depends, info.Recommends = []string{"/usr/sbin/useradd"}, []string{"ca-certificates"}
	info.RPM = nfpm.RPM{Summary: summary, BuildHost: "localhost"}
	return d.write(fmt.Sprintf("edri-%s.%s.rpm", d.version, t.machine()), func(w io.Writer) error { return rpm.DefaultRPM.Package(info, w) })
}

// linuxPackage describes what both formats have in common. The paths of usr are below /usr.
func (d *dist) linuxPackage(t target, usr []file) (*nfpm.Info, error) {
	stage, err := os.MkdirTemp(d.work, "usr-*")
	if err != nil {
		return nil, err
	}
	if err := unpack(stage, usr); err != nil {
		return nil, err
	}
	own := func(owner, group string, mode fs.FileMode) *files.ContentFileInfo {
		return &files.ContentFileInfo{Owner: owner, Group: group, Mode: mode, MTime: d.time}
	}
	contents := files.Contents{
		// The settings may hold secrets for workers.
		{Destination: "/etc/edri", Type: files.TypeDir, FileInfo: own("root", "edri", 0o750)},
		{Destination: "/etc/edri/edri.yaml", Source: d.ownFile("edri.yaml"), Type: files.TypeConfigNoReplace, FileInfo: own("root", "edri", 0o640)},
		{Destination: "/var/lib/edri", Type: files.TypeDir, FileInfo: own("edri", "edri", 0o750)},
		{Destination: "/usr/lib/systemd/system/edri.service", Source: d.ownFile("edri.service"), FileInfo: own("root", "root", 0o644)},
	}
	for _, f := range withFolders(usr) { // rpm removes only the folders that it owns
		if f.folder && strings.HasPrefix(f.path, "share/doc/edri") {
			contents = append(contents, &files.Content{Destination: "/usr/" + f.path, Type: files.TypeDir, FileInfo: own("root", "root", 0o755)})
		}
	}
	for _, f := range usr {
		contents = append(contents, &files.Content{
			Destination: "/usr/" + f.path, Source: filepath.Join(stage, f.path), FileInfo: own("root", "root", fs.FileMode(f.mode)),
		})
	}
	return nfpm.WithDefaults(&nfpm.Info{
		Name: "edri", Arch: t.arch, Platform: t.os, Version: d.version, Release: d.time.Format("20060102150405"),
		Description: description, Maintainer: "The edri project", Section: "database", Priority: "optional",
		MTime: d.time, DisableGlobbing: true,
		Overridables: nfpm.Overridables{Contents: contents, Scripts: nfpm.Scripts{
			PreInstall: d.ownFile("preinstall.sh"), PostInstall: d.ownFile("postinstall.sh"),
			PreRemove: d.ownFile("preremove.sh"), PostRemove: d.ownFile("postremove.sh"),
		}},
	}), nil
}

// ownFile returns the path of a file that is written by hand for the packages.
func (s *source) ownFile(name string) string {
	return filepath.Join(s.root, "packaging", "files", name)
}
